package appcmd

import (
	"fmt"
	"io"
	"strings"

	"synod/internal/script/bundle"
)

const subtleInJavaScript = "crypto.subtle runs AES, HMAC and key derivation in JavaScript, slowly and not in constant time"

// noteSubtle says where crypto.subtle would be weaker, for commands that ask no node.
func noteSubtle(w io.Writer, kind bundle.Subtle) {
	if kind == bundle.SubtleOfNode {
		fmt.Fprintf(w, "note: on CCF, %s\n", subtleInJavaScript)
	}
	warnOfSubtle(w, kind, nil, nil)
}

// warnOfSubtle says where crypto.subtle will be weaker. It refuses nothing: such an application runs on
// every node, and one that only checks signatures has no key to lose.
func warnOfSubtle(w io.Writer, kind bundle.Subtle, ofCCF, unknown []string) {
	if kind == bundle.SubtleInJavaScript {
		fmt.Fprintf(w, "warning: an earlier release built this bundle, so on every node %s. Build it again\n", subtleInJavaScript)
	}
	if kind != bundle.SubtleOfNode {
		return
	}
	if len(ofCCF) > 0 {
		fmt.Fprintf(w, "warning: %s. There, %s: the host may learn their keys. Replace these nodes before the application uses secret keys\n",
			strings.Join(ofCCF, ", "), subtleInJavaScript)
	}
	if len(unknown) > 0 {
		fmt.Fprintf(w, "warning: cannot learn the version of %s: ask the operator. On CCF, %s\n",
			strings.Join(unknown, ", "), subtleInJavaScript)
	}
}
