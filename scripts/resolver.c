/* Keeps a static program from loading the host's NSS modules, which were built for another glibc and can crash it.
 *
 * build-release.sh links this file into each static program. Since glibc 2.34, the services `files` and `dns` are part of the C
 * library itself. The call must come before any lookup and any thread, so it runs before main. */

#include <nss.h>

__attribute__((constructor)) static void use_built_in_services(void) {
  __nss_configure_lookup("hosts", "files dns");
  __nss_configure_lookup("services", "files");
  __nss_configure_lookup("passwd", "files");
  __nss_configure_lookup("group", "files");
}
