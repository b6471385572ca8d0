// Package join has both sides of the join protocol. Admission decides about nodes that ask to join.
// ReleaseCheck looks for nodes that are too old, before Client asks and fetches snapshots.
// PendingNodes removes nodes that no longer ask, and PolicyWatch
// reports whether this node could still join; each of these two has a goroutine.
//
// Package custody decides whether a trusted node gets the keys, and makes that part of the response.
//
// Reading order: joinwire.go, admit.go, trust.go, same_user_linux.go, join_client.go.
package join
