// Package initdata makes a release's initdata for Kata Containers: a document whose policy lets the
// guest run the release's node and nothing else. Its SHA-256 is the host data of such a guest.
//
// The host data proves the policy only if the guest runs nothing without the document. Kata's own
// guest does: the host can set the host data and withhold the document, and the agent then allows
// everything. So the release's policy file does not list this host data. Users add it together with
// the measurement of a guest whose default policy refuses every request.
//
// The rules follow the agent of Kata Containers 4.1 with containerd. They have never run in a guest.
package initdata
