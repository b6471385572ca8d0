# shellcheck shell=sh
# The life of the package on a machine with systemd. It is installed, and has never been
# started. The last line is "passed".
export SYNOD_SERVER_DATA=/var/lib/synod/server HOME=/root
portal() { curl -sSf --cacert $SYNOD_SERVER_DATA/ca.pem https://127.0.0.1:8400/portal/ | grep -i '<title>'; }
wait_for() { timeout 30 sh -c "until $1; do sleep 0.1; done"; }
healthy() { synod network nodes dev | grep -w Ok; }
up() { synod network up "$1" -o json | sed -n 's/.*"url": *"\([^"]*\)".*/\1/p' >"$1.url" && test -s "$1.url"; }
says() { grep -F -- "$1" said; }
seat() { systemctl show -P MainPID "synod-seat@$1"; }
votes() { wait_for "journalctl _PID=$(seat "$1") | grep 'votes in the seat $1'"; }

: the server starts as its own user, and serves the portal
systemctl enable --now synod-server
portal
test "$(stat -c %U:%a $SYNOD_SERVER_DATA/token)" = synod:600
test "$(ps -o user= -p "$(systemctl show -P MainPID synod-server)")" = synod

: nodes survive a restart of the server, and the server manages them again
up dev
node=$(cat $SYNOD_SERVER_DATA/networks/dev/nodes/0/node.pid)
systemctl restart synod-server
kill -0 "$node"
healthy

: a keeper starts only with its directory, which the user of the server cannot read
if systemctl start synod-keeper@dev; then exit 1; fi
synod keeper setup --as dev/member0 --dir keeper --url "$(cat dev.url)" --policy dev/trust.json --host operator --wait 0s --interval 1s
mv -T keeper /var/lib/synod-keeper/dev
systemctl enable --now synod-keeper@dev
keeper=$(systemctl show -P MainPID synod-keeper@dev)
test "$(ps -o user:20= -p "$keeper")" = synod-keeper
test "$(stat -c %U:%a /var/lib/synod-keeper/dev)" = synod-keeper:700

: a seat starts only with its flags. Three of them found a service, one with a port that needs a privilege
if systemctl start synod-seat@alice; then exit 1; fi
synod seat keygen --name alice --address 127.0.0.1:700
synod seat keygen --name bob --address 127.0.0.1:8702 --no-member
synod seat keygen --name carol --address 127.0.0.1:8704 --no-member
install -D -m 600 -t /var/lib/synod-seat/alice alice_host_*.pem ./*_party.json
echo '--as alice_host --virtual --start *_party.json' >/var/lib/synod-seat/alice/flags
systemctl enable --now synod-seat@alice
synod seat found --as alice --virtual --timeout 1m ./*_party.json
for host in bob carol; do
  install -D -m 600 -t /var/lib/synod-seat/$host ${host}_host_*.pem ./*_party.json trust.json
  printf '%s\r\n' "--as ${host}_host" --virtual '*_party.json' >/var/lib/synod-seat/$host/flags # as from Windows
  systemctl enable --now synod-seat@$host
  votes $host
done

: a seat and the other users cannot read the files of each other
test "$(ps -o user:20= -p "$(seat bob)")" = synod-seat
for user in synod synod-keeper; do
  if runuser -u $user -- ls /var/lib/synod-seat/bob; then exit 1; fi
done
test ! -e "/proc/$(seat bob)/root/etc/synod/server.json"
test ! -e "/proc/$(systemctl show -P MainPID synod-server)/root/var/lib/synod-seat/bob"

: a seat stops in order, and votes again after its start
systemctl stop synod-seat@bob
test "$(systemctl show -P Result synod-seat@bob)" = success
wait_for "journalctl -u synod-seat@bob | grep 'the host is stopping'"
systemctl start synod-seat@bob
votes bob

: an upgrade keeps the edited configuration, the nodes, and the seats
seats=$(pgrep -u synod-seat)
server=$(systemctl show -P MainPID synod-server)
echo '{"listen": "127.0.0.1:8400", "logLevel": "debug"}' >/etc/synod/server.json
mkdir $SYNOD_SERVER_DATA/votes.json # cannot be copied, as on a full disk
if dpkg -i next.deb >said 2>&1; then exit 1; fi
says "Then repeat the installation: dpkg --configure synod"
test "$(systemctl is-active synod-server)" = inactive
test ! -e /var/lib/synod/before-upgrade-*
rmdir $SYNOD_SERVER_DATA/votes.json
dpkg --configure synod >said 2>&1
test ! -e /var/lib/synod/before-upgrade-*
test "$(stat -c %U:%a /var/lib/synod)" = root:750
grep debug /etc/synod/server.json
test "$(systemctl show -P MainPID synod-server)" != "$server"
systemctl is-active synod-keeper@dev
test "$(systemctl show -P MainPID synod-keeper@dev)" != "$keeper"
says "Seats are not restarted"
test "$(pgrep -u synod-seat)" = "$seats"
kill -0 "$node"
healthy

: a start with a faulty configuration fails at once
echo '{"listen": 8400}' >/etc/synod/server.json
if systemctl restart synod-server; then exit 1; fi

: nodes get control groups of their own, if the unit may make them
mkdir /etc/systemd/system/synod-server.service.d
printf '[Service]\nDelegate=yes\n' >/etc/systemd/system/synod-server.service.d/limits.conf
echo '{"nodes": {"cgroup": "/sys/fs/cgroup/system.slice/synod-server.service"}}' >/etc/synod/server.json
systemctl daemon-reload
systemctl restart synod-server
up limited
grep /synod-server.service/synod-limited-0 "/proc/$(cat $SYNOD_SERVER_DATA/networks/limited/nodes/0/node.pid)/cgroup"

: a node of its own, with a port that needs a privilege
(cd /etc/synod/nodes && synod member keygen --name member0 --enc-key && chmod a+r member0_cert.pem member0_enc_pubk.pem)
cp node.json /etc/synod/nodes/bank0.json
: it ends if the machine has SEV-SNP that it cannot use
touch /dev/sev-guest
chmod 600 /dev/sev-guest
if systemctl start synod-node@bank0; then exit 1; fi
wait_for "journalctl -u synod-node@bank0 | grep 'cannot use the SEV-SNP guest device'"
rm /dev/sev-guest
rm -r /var/lib/synod/nodes/bank0
: without such a machine, it starts
systemctl start synod-node@bank0
wait_for "curl -sSf --cacert /var/lib/synod/nodes/bank0/service_cert.pem https://127.0.0.1:443/node/network"
systemctl stop synod-node@bank0

: removal stops the server, and keeps nodes and data
dpkg -r synod >said 2>&1
says "stay in /var/lib/synod"
says "Nodes are still running"
says "keys stay in /var/lib/synod-keeper"
says "ledgers stay in /var/lib/synod-seat"
if pgrep -u synod-seat; then exit 1; fi
test ! -L /etc/systemd/system/multi-user.target.wants/synod-seat@bob.service
test -s /var/lib/synod-seat/bob/state/seat.json
test "$(systemctl is-active synod-keeper@dev)" = inactive
test ! -L /etc/systemd/system/multi-user.target.wants/synod-keeper@dev.service
test "$(systemctl is-active synod-server)" = inactive
kill -0 "$node"
dpkg -P synod >said 2>&1
says "rm -r /var/lib/synod"
test ! -e /etc/synod/server.json
test -s $SYNOD_SERVER_DATA/server.db

: the package finds everything again
dpkg -i next.deb
systemctl start synod-server
kill -0 "$node"
healthy

: for after-boot.sh, one network has a keeper, and the other one sealed resume
systemctl enable --now synod-server synod-keeper@dev
wait_for "curl -sf --cacert limited/service_cert.pem $(cat limited.url)/node/ready/app"
synod proposal create --action set_sealed_resume --arg allowed=true --vote --as limited/member0 --url "$(cat limited.url)" --service-cert limited/service_cert.pem
wait_for "test -s $SYNOD_SERVER_DATA/networks/limited/nodes/0/sealed/service.sealed.json"
wait_for "synod keeper status --url $(cat dev.url) --policy dev/trust.json"
systemctl enable synod-seat@bob

echo passed
