package bundle

import (
	"strings"

	"github.com/evanw/esbuild/pkg/api"

	"synod/internal/script/ccfcalls"
)

// Review returns the faults in the modules of a bundle that was built elsewhere: syntax errors,
// and calls of functions that the ccf object does not have. It runs nothing.
func (b *Bundle) Review() []string {
	var found, scripts []string
	for _, m := range b.Modules {
		out := api.Transform(m.Source, api.TransformOptions{Format: api.FormatCommonJS, Target: api.ES2020, LogLevel: api.LogLevelSilent})
		if len(out.Errors) > 0 { // a valid module can be invalid as a script, for example with await
			out.Errors = api.Transform(m.Source, api.TransformOptions{LogLevel: api.LogLevelSilent}).Errors
		}
		if len(out.Errors) > 0 && strings.HasSuffix(m.Name, "js") {
			found = append(found, m.Name+": "+out.Errors[0].Text)
		}
		scripts = append(scripts, string(out.Code))
	}
	for _, c := range ccfcalls.Missing(scripts, ccfcalls.Endpoint) {
		found = append(found, b.Modules[c.Script].Name+": "+c.Name+" does not exist, so every call fails")
	}
	return found
}
