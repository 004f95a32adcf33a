name: test
on:
  pull_request:
  # A run on main fills the cache that pull requests read.
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - name: Install the Rust of rust-toolchain.toml
        run: rustup toolchain install
      - uses: Swatinem/rust-cache@v2
      # The runner lacks the outside test data. Without the variable CI, the tests that need it are listed as skipped.
      - run: env -u CI make test
