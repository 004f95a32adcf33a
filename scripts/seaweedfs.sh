#!/usr/bin/env bash
# Prints the path of SeaweedFS, the S3 server of the tests. The exit code is 77 if it cannot be installed.
set -euo pipefail
# shellcheck source=needs.sh
source "$(dirname "$0")/needs.sh"

command -v openssl >/dev/null || { echo "the certificate of SeaweedFS needs openssl" >&2; exit 77; }
conda_program weed seaweedfs-4 'seaweedfs>=4.18,<5' || { echo "put weed or micromamba on the PATH" >&2; exit 77; }
