# A tag vVERSION tests, builds and publishes a release for amd64 and arm64. The repository needs the variable REGISTRY
# (HOST/PATH), and the secrets REGISTRY_USER, REGISTRY_PASSWORD, PYPI_TOKEN and NPM_TOKEN.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
env:
  KOTOBA_REGISTRY: ${{ vars.REGISTRY }}
  KOTOBA_TAG: ${{ github.ref_name }}
jobs:
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v4
      - name: Install Rust and buildah
        run: |
          : "${KOTOBA_REGISTRY:?set the variable REGISTRY of the repository}"
          rustup toolchain install
          sudo apt-get update
          command -v buildah || sudo apt-get install --yes buildah
      # The runner lacks the outside test data. Without the variable CI, the tests that need it are listed as skipped.
      - run: env -u CI make test
      - run: scripts/release.sh build
      - name: Start the programs
        run: |
          for program in kotoba kotoba-operator kubectl-kotoba; do
            "bin/$program" --version
          done
      - name: Test the wheel and the npm package on this architecture
        run: node/packages/tests/run.sh bin/kotoba
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.runner }}
          path: dist
          if-no-files-found: error
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          path: dist
          merge-multiple: true
      - name: Log in to the registry
        env:
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          buildah login --username "$REGISTRY_USER" --password-stdin "${KOTOBA_REGISTRY%%/*}" <<<"$REGISTRY_PASSWORD"
          helm registry login --username "$REGISTRY_USER" --password-stdin "${KOTOBA_REGISTRY%%/*}" <<<"$REGISTRY_PASSWORD"
      - run: scripts/release.sh combine
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$KOTOBA_TAG" --verify-tag --generate-notes dist/*
      - name: Publish the wheels
        env:
          TWINE_USERNAME: __token__
          TWINE_PASSWORD: ${{ secrets.PYPI_TOKEN }}
        run: pipx run twine upload --non-interactive dist/*.whl
      # The packages with the programs come first, because kotobadb depends on them.
      - name: Publish the npm packages
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: |
          registry=$(npm config get registry)
          npm config set "${registry#https:}:_authToken" "$NPM_TOKEN"
          for archive in dist/kotobadb-linux-*.tgz dist/kotobadb.tgz; do
            npm publish "./$archive"
          done
