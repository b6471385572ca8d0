// Package seats tests docs/operate/seats.md on the real binaries: three hosts, each in a network namespace of
// its own, and each with only its own files.
//
// Under writes, the hosts lose power, a disk and their links, and upgrade. A power cut kills the processes, and
// does not drop the page cache. The test needs make build, but no root. make long also puts the hosts 150 ms
// apart, at 10 Mbit/s, and cuts one off during a recovery, which needs access to /dev/net/tun.
//
// Reading order: guide_test.go (the life of the guide's service), faults_test.go (the second day), attach_test.go (the parties' servers),
// bucket_test.go (their backups), inbox_test.go (their messages), world_test.go (machines and network), service_test.go (what the tests ask and write).
// promised_test.go recovers the files of each release, and upgrade_test.go runs the binaries of the last two.
package seats
