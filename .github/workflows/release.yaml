# A tag vVERSION publishes what `make release` writes. The repository needs the variable REGISTRY (HOST/PATH), and the secrets
# REGISTRY_USER and REGISTRY_PASSWORD.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      KOTOBA_REGISTRY: ${{ vars.REGISTRY }}
      KOTOBA_TAG: ${{ github.ref_name }}
    steps:
      - uses: actions/checkout@v4
      - name: Log in to the registry
        env:
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          : "${KOTOBA_REGISTRY:?set the variable REGISTRY of the repository}"
          buildah login --username "$REGISTRY_USER" --password-stdin "${KOTOBA_REGISTRY%%/*}" <<<"$REGISTRY_PASSWORD"
      - run: make release
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$KOTOBA_TAG" --verify-tag --generate-notes dist/*
