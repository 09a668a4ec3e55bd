name: Release

on:
  push:
    tags: ['v*']
  # GitHub sends no event for a push of more than three tags.
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    if: github.ref_type == 'tag'
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: '1.26'
          cache: false
      - run: make dist
        env:
          VERSION: ${{ github.ref_name }}
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: make docs
      - uses: actions/upload-artifact@v7
        with:
          name: archives
          path: |
            dist/*.tar.gz
            dist/SHA256SUMS
          if-no-files-found: error
      - uses: actions/upload-artifact@v7
        with:
          name: manual
          path: dist/manual
          if-no-files-found: error
