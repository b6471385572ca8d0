// Package fakesnp simulates machines with AMD SEV-SNP, for tests: a CPU whose reports
// are signed under a test root, its firmware behind the two interfaces that Linux has
// (configfs-tsm and the guest device), and the files that Azure's containers find about
// themselves. TDX and Azure are machines of the other two platforms, each with a server of
// endorsements. A node uses them through the code that it uses on real machines.
//
// No release binary links this package, and a test checks this. A release trusts no test root.
//
// It starts no goroutine. A Guest may be used from several.
package fakesnp
