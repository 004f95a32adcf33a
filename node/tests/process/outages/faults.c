// The members of these tests load this library by LD_PRELOAD. Neither of its functions needs root.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>

// Every sync blocks while the file that HANG_FILE names exists, as on a network volume that does not answer.
static int sync_by(const char *function, int descriptor) {
    while (access(getenv("HANG_FILE"), F_OK) == 0) {
        usleep(20000);
    }
    int (*sync_file)(int) = dlsym(RTLD_NEXT, function);
    return sync_file(descriptor);
}

int fsync(int descriptor) {
    return sync_by("fsync", descriptor);
}

int fdatasync(int descriptor) {
    return sync_by("fdatasync", descriptor);
}

// Connections come from SOURCE_IP instead of 127.0.0.1, so a forwarder can tell which member has dialled it.
int connect(int descriptor, const struct sockaddr *address, socklen_t length) {
    if (address->sa_family == AF_INET) {
        struct sockaddr_in source = {.sin_family = AF_INET, .sin_addr.s_addr = inet_addr(getenv("SOURCE_IP"))};
        bind(descriptor, (struct sockaddr *)&source, sizeof source);
    }
    int (*connect_socket)(int, const struct sockaddr *, socklen_t) = dlsym(RTLD_NEXT, "connect");
    return connect_socket(descriptor, address, length);
}
