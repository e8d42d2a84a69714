# Runs a farm as a GitHub Actions matrix. Copy it to .github/workflows/farm.yaml. Each job is one
# shard. The last job merges the shards that arrived, fails if runs are missing, and keeps the report
# in all formats. The program is built once, because merge refuses databases of different builds.
name: farm
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  RUNS: --scenario all --seeds 1..1000
  SHARDS: 4 # as many as there are in the matrix
jobs:
  build:
    runs-on: ubuntu-latest
    container: debian:12
    steps:
      - uses: actions/checkout@v4
      - run: tools/install
      - run: meson setup build --buildtype=release -Dtests=false && ninja -C build tools/octo-farm
      - uses: actions/upload-artifact@v4
        with:
          name: octo-farm
          path: build/tools/octo-farm

  shard:
    needs: build
    runs-on: ubuntu-latest
    container: debian:12
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v4
      - run: tools/install # for the libraries
      - uses: actions/download-artifact@v4
        with:
          name: octo-farm
      - run: chmod +x octo-farm # artifacts lose the bit
      - run: ./octo-farm $RUNS --shard ${{ matrix.shard }}/$SHARDS --db shard-${{ matrix.shard }}.db
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: shard-${{ matrix.shard }}
          path: shard-${{ matrix.shard }}.db* # with the journal, if the shard was killed in a commit

  merge:
    needs: shard
    if: always()
    runs-on: ubuntu-latest
    container: debian:12
    steps:
      - uses: actions/checkout@v4
      - run: tools/install
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - run: chmod +x octo-farm
      - run: ./octo-farm merge farm.db shard-*.db
      - run: >
          ./octo-farm report --require-complete --junit farm.xml --ndjson farm.ndjson
          --html farm.html --pictures farm.db
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: farm
          path: |
            farm.db
            farm.xml
            farm.ndjson
            farm*.html
            farm*.plan
