# shellcheck shell=sh
# The machine of scenario.sh has lost all its processes, and has booted again. PID files and locks are
# stale, and their process IDs are used again. Nobody acts. The last line is "passed".
export SYNOD_SERVER_DATA=/var/lib/synod/server HOME=/root
trap 'journalctl -n 60 -u synod-server -u synod-keeper@dev -u synod-seat@bob' EXIT
url() { cat "$1.url"; }
wait_for() { timeout 120 sh -c "until $1; do sleep 0.5; done"; }

: the network with sealed resume serves with its old certificate
wait_for "curl -sf --cacert limited/service_cert.pem $(url limited)/node/ready/app"

: the keeper opens the other one, and signs the succession that its old trust file needs
wait_for "curl -sfk $(url dev)/node/ready/app"
wait_for "synod keeper status --url $(url dev) --policy dev/trust.json"
synod network wait dev --healthy --timeout 2m

: the seat finds no quorum, and offers its ledger
wait_for "journalctl _PID=$(systemctl show -P MainPID synod-seat@bob) | grep 'ledger as the recovery'"

trap - EXIT
echo passed
