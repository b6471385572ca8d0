package webapi

import "strings"

// SubtleModule is the name of the module that has crypto.subtle in a bundle.
const SubtleModule = Dir + "/subtle.js"

// CallsTheNode reports whether the source of SubtleModule leaves AES and HMAC to a node that has them.
// That of Synod 0.3.0 runs them in JavaScript on every node.
func CallsTheNode(source string) bool { return strings.Contains(source, "ccf.symmetric") }
