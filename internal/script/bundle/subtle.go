package bundle

import (
	"strings"

	"synod/internal/script/webapi"
)

// Subtle says where a bundle's crypto.subtle runs AES, HMAC and key derivation. In JavaScript they are
// slow and not constant time.
type Subtle int

// The kinds of Subtle.
const (
	NoSubtle           Subtle = iota // the build has not added crypto.subtle
	SubtleOfNode                     // in the node, except on CCF
	SubtleInJavaScript               // on every node, because an earlier release has built the bundle
)

// Subtle returns the kind of the bundle's crypto.subtle.
func (b *Bundle) Subtle() Subtle {
	for _, m := range b.Modules {
		if strings.TrimPrefix(m.Name, "/") != webapi.SubtleModule {
			continue
		}
		if webapi.CallsTheNode(m.Source) {
			return SubtleOfNode
		}
		return SubtleInJavaScript
	}
	return NoSubtle
}
