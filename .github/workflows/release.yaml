# A tag vVERSION tests, builds and publishes a release for amd64 and arm64. The repository needs the variable REGISTRY
# (HOST/PATH), and the secrets REGISTRY_USER, REGISTRY_PASSWORD and PYPI_TOKEN. npm trusts this file by its name.
#
# Every job can be repeated. Once the release on GitHub is published, its files and images are never replaced, and the
# packages for PyPI and npm are taken from it.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
concurrency: release-${{ github.ref }}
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
        # The tests of host names need user namespaces, which Ubuntu restricts.
        run: |
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
          node/packages/tests/run.sh bin/kotoba
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.runner }}
          path: dist
          if-no-files-found: error
          overwrite: true
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - name: Find the release of an earlier attempt
        id: release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          releases=$(gh release list --limit 1000 --json tagName,isDraft)
          state=$(jq --raw-output '.[] | select(.tagName == env.KOTOBA_TAG) | if .isDraft then "draft" else "published" end' <<<"$releases")
          echo "state=${state:-absent}" >>"$GITHUB_OUTPUT"
      - uses: actions/download-artifact@v4
        if: steps.release.outputs.state != 'published'
        with:
          path: dist
          merge-multiple: true
      - name: Push the images and the chart
        if: steps.release.outputs.state != 'published'
        env:
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          buildah login --username "$REGISTRY_USER" --password-stdin "${KOTOBA_REGISTRY%%/*}" <<<"$REGISTRY_PASSWORD"
          helm registry login --username "$REGISTRY_USER" --password-stdin "${KOTOBA_REGISTRY%%/*}" <<<"$REGISTRY_PASSWORD"
          scripts/release.sh combine
      - name: Publish the release
        if: steps.release.outputs.state != 'published'
        env:
          GH_TOKEN: ${{ github.token }}
          STATE: ${{ steps.release.outputs.state }}
        run: |
          [[ $STATE == draft ]] || gh release create "$KOTOBA_TAG" --draft --verify-tag --generate-notes
          gh release upload "$KOTOBA_TAG" --clobber dist/*
          gh release edit "$KOTOBA_TAG" --draft=false
  pypi:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - run: gh release download "$KOTOBA_TAG" --repo "$GITHUB_REPOSITORY" --pattern '*.whl' --dir dist
        env:
          GH_TOKEN: ${{ github.token }}
      - run: pipx run twine upload --non-interactive --skip-existing dist/*.whl
        env:
          TWINE_USERNAME: __token__
          TWINE_PASSWORD: ${{ secrets.PYPI_TOKEN }}
  npm:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v4
      # Trusted publishing needs Node.js 22.14 and npm 11.5.1. Node.js 22 comes with an older npm.
      - uses: actions/setup-node@v4
        with:
          node-version: ^24.5.0
      - run: gh release download "$KOTOBA_TAG" --pattern 'kotobadb*.tgz' --dir dist
        env:
          GH_TOKEN: ${{ github.token }}
      - run: scripts/packages.sh publish-npm dist
