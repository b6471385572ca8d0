#!/usr/bin/env bash
# make.sh CHECKOUT OUT: makes the files of this directory with a built checkout of a release, into the
# new directory OUT. The checkout does not change. Uses ports 21060 and 21061 of 127.0.0.1.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
checkout=$(realpath "$1")
mkdir "$2"
OUT=$(realpath "$2")
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
cd "$work"
mkdir -p portal/node_modules
ln -s "$checkout"/{clients,internal} .
cp -r "$checkout"/portal/{src,generated,package.json,vite.config.ts} portal/
ln -s "$checkout"/portal/node_modules/* portal/node_modules/
cp "$here/../browser.ts" portal/src/crypto/testdata/
cp "$here/make.ts.txt" portal/src/crypto/make.test.ts
cd portal
OUT=$OUT PATH=$checkout/bin:$PATH node node_modules/vitest/vitest.mjs run src/crypto/make.test.ts
