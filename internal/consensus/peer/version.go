package peer

import "synod"

// versionCOSEOnly is the first version whose nodes accept signature transactions that only the
// service has signed.
const versionCOSEOnly = 2

// versionRetention is the first version whose nodes let transactions below the horizon go. Its frames are those of version 1.
const versionRetention = 3

// ReadsCOSEOnly reports whether a peer has shown that it accepts signature transactions that only
// the service has signed. It is false until this node has reached the peer once.
func (l *Links) ReadsCOSEOnly(id synod.NodeID) bool { return l.supports(id, versionCOSEOnly) }

// Prunes reports whether a peer has shown that it lets transactions below the horizon go. It is false until this node
// has reached the peer once.
func (l *Links) Prunes(id synod.NodeID) bool { return l.supports(id, versionRetention) }

func (l *Links) supports(id synod.NodeID, version uint16) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	k := l.links[id]
	return k != nil && k.version >= version
}

// noteVersion records the newest version that a peer supports. It stays valid while the peer is
// away: a node with another binary has another ID.
func (l *Links) noteVersion(id synod.NodeID, version uint16) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if k := l.links[id]; k != nil {
		k.version = version
	}
}
