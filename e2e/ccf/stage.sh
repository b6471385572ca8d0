# shellcheck shell=bash
# Sourced by run and app: sets up Python and a stage, a directory in which our
# binaries are where CCF's Python infrastructure looks for CCF's. Wants repo, and
# takes stage, binaries, settings and release (6) if they are set; sets tree, cache,
# stage, build, venv and the environment.
: "${CCF_TREE:?set CCF_TREE to a checkout of CCF}"
tree=$(cd "$CCF_TREE" && pwd)
[ -f "$tree/tests/config.jinja" ] || { echo "$tree is not a checkout of CCF" >&2; exit 2; }
cache=${repo:?}/.cache/ccf

# --- Python -----------------------------------------------------------------
python=$("$repo/tools/python/find")
venv=$cache/venv
mkdir -p "$cache"
exec 9>"$cache/venv.lock"
flock 9
stamp=$(cat "$tree/tests/requirements.txt" "$repo/e2e/ccf/constraints.txt"; "$python" --version)
if [ "$stamp" != "$(cat "$venv/stamp" 2>/dev/null)" ]; then
  echo "making $venv with $("$python" --version); this takes minutes"
  rm -rf "$venv"
  "$python" -m venv "$venv"
  # CCF's versions of these two have no build for our Python.
  sed -E 's/^(numpy|fastparquet) .*/\1/' "$tree/tests/requirements.txt" >"$venv/requirements.txt"
  "$venv/bin/pip" install --quiet --disable-pip-version-check \
    -r "$venv/requirements.txt" -c "$repo/e2e/ccf/constraints.txt" cryptography setuptools packaging cddl-verifier \
    pycose string-color
  echo "$stamp" >"$venv/stamp"
fi
exec 9>&-

# --- a stage beside which ../tests, ../samples, … resolve ---------------------
[ "${release-}" != 6 ] || tree=$(cd "$CCF6_TREE" && pwd)
stage=${stage:-$cache/stage}
binaries=${binaries:-$repo/bin}
build=$stage/build
rm -rf "$stage"
mkdir -p "$build" "$stage/bin" "$cache/logs"
for name in cddl doc samples tests python js src; do
  [ ! -e "$tree/$name" ] || ln -s "$tree/$name" "$stage/$name"
done
cp "$tree/tests/config.jinja" "$tree/python/utils/keygenerator.sh" "$tree/python/utils/submit_recovery_share.sh" "$build/"
chmod +x "$build"/*.sh
# Nodes have their defaults, except for the settings that remarks.toml gives to a row.
for setting in ${settings-}; do
  case $setting in
    early_responses) edit='0,/^{$/s//{"early_responses": true,/' ;;
    fetch_missing_files) edit='s/"chunk_size":/"fetch_missing_files": false, &/' ;;
    # SnapshotRead would also change the meaning of the tests' ranges.
    LedgerChunkRead) edit="s/rpc_interfaces|tojson/&|replace('\"bind_address\"', '\"enabled_operator_features\": [\"LedgerChunkRead\"], \"bind_address\"')/" ;;
    *) echo "stage.sh does not know the setting $setting of remarks.toml" >&2; exit 2 ;;
  esac
  sed -i "$edit" "$build/config.jinja"
done
# The package's command-line tools, without installing the package.
for tool in ccf_cose_sign1:sign_cli ccf_cose_sign1_prepare:prepare_cli ccf_cose_sign1_finish:finish_cli; do
  printf '#!/bin/sh\nexec "%s" -c "import ccf.cose; ccf.cose.%s()" "$@"\n' "$venv/bin/python3" "${tool#*:}" >"$stage/bin/${tool%:*}"
done
printf '#!/bin/sh\nexec "%s" "%s" "$@"\n' "$venv/bin/python3" "$repo/e2e/ccf/cddl.py" >"$stage/bin/cddl"
chmod +x "$stage/bin"/*
# schema.py rewrites the documents that differ.
cp -r "$tree/doc/schemas" "$stage/schemas"
# No symbolic links: a node's host data is the hash of the file named as package.
place() { ln "$@" 2>/dev/null || cp "$@"; }
place "$binaries/synod-node" "$build/js_generic"
ln "$build/js_generic" "$build/libjs_generic.virtual.so"
while read -r name; do
  directory=$build/samples/apps/$name
  mkdir -p "$directory"
  place "$binaries/$name" "$directory/"
  ln "$directory/$name" "$directory/lib$name.virtual.so"
done <"$repo/e2e/ccf/samples.txt"
cp "$repo/e2e/ccf/cchost" "$build/"
if testssl=$(command -v testssl); then
  mkdir "$build/testssl"
  ln -s "$testssl" "$build/testssl/testssl.sh"
fi
[ -z "${CCF_SUBMIT-}" ] || cp "$CCF_SUBMIT" "$build/submit"

export PATH=$venv/bin:$stage/bin:$PATH
PYTHONPATH=$(realpath "$stage/tests"):$tree/python/src
export PYTHONPATH PYTHONUNBUFFERED=1 PYTHONPYCACHEPREFIX=$cache/pycache
export NODNS=none # for testssl
unset PYTHONDONTWRITEBYTECODE # or each row compiles all packages again
export MOCHA_OPTIONS="--timeout 60000" # the default of 2 s is too short for RSA keys on a busy machine
