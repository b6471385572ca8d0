package bundle

import (
	"regexp"
	"strings"

	"github.com/evanw/esbuild/pkg/api"

	"synod/internal/script/appsource"
	nodeneeds "synod/internal/script/needs"
	"synod/internal/script/webapi"
)

// nodeCalls has the needs that a call shows. word is a quick test, before the comments are removed. A package that only
// names ECDH, among the algorithms that it could use, does not match.
var nodeCalls = []struct {
	need, word string
	call       *regexp.Regexp
}{
	{nodeneeds.Hold, "holdUntilCommitted", regexp.MustCompile(`\.holdUntilCommitted\(`)},
	{nodeneeds.Attestation, ".attestation", regexp.MustCompile(`\bccf\d*\.attestation\.verify\(`)},
	{nodeneeds.ECDH, "ECDH", regexp.MustCompile(`\.derive(Bits|Key)\(\{([^{}]*,)?name:"ECDH"`)},
	{nodeneeds.ECDH, ".keyAgreement", regexp.MustCompile(`\bccf\d*\.keyAgreement\.ecdh\(`)},
}

// callsOfNode returns the needs of nodeCalls that a module has.
func (m Module) callsOfNode() []string {
	if strings.TrimPrefix(m.Name, "/") == webapi.SubtleModule || appsource.Is(m.Name, m.Source) {
		return nil
	}
	var needs []string
	for _, c := range nodeCalls {
		if strings.Contains(m.Source, c.word) && c.call.MatchString(m.withoutComments()) {
			needs = append(needs, c.need)
		}
	}
	return needs
}

func (m Module) withoutComments() string {
	options := api.TransformOptions{MinifyWhitespace: true, LegalComments: api.LegalCommentsNone, LogLevel: api.LogLevelSilent}
	return string(api.Transform(m.Source, options).Code)
}
