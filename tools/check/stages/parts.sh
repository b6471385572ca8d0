# shellcheck shell=bash
# What the scripts beside this file share. Each has the stages of one target of make, and tools/check calls it:
#
#   SCRIPT list           prints a line for each part, with the fields of the type part in plan.go
#   SCRIPT build          builds the product
#   SCRIPT prepare STAGE  makes what the stage shares with others, or its parts with each other
#   SCRIPT finish FILE…   judges the output of go test -json of all parts together, once all have passed
set -euo pipefail
cd "$(dirname "$0")/../../.."

# No part builds the product again: that would replace the binaries under those that run beside it.
# shellcheck disable=SC2034
make="make --no-print-directory -o build -o generate -o portal -o examples -o clients"

# stage NAME FILES [SIZE [WIDTH]] begins a stage. FILES are regular expressions for its tests, and for the pages
# that they read: see fileSet in plan.go. The machine runs WIDTH such parts side by side.
stage() { end_stage && stage=$1 files=$2 size=${3:-} width=${4:-1} lack='' empty=yes; }
# A stage without parts would be missing from the table, and the whole would pass without it.
end_stage() { [ -z "${empty:-}" ] || { echo "the stage $stage has no parts: check its size, $size" >&2 && exit 1; }; }
# part NAME COMMAND adds a part to it. If $lack is set, it cannot run.
part() { printf '%s\t%s\t%s\t%s\t%s\t%s\t%s\n' "$stage" "$1" "$files" "$size" "$width" "$lack" "$2" && empty=; }

# A script defines list and build, and can replace these two.
prepare() { :; }
finish() { :; }

main() {
  case ${1:-} in
  list)
    list
    end_stage
    ;;
  build | prepare | finish) "$@" ;;
  *)
    echo "run make $(basename "$0")" >&2
    exit 2
    ;;
  esac
}
