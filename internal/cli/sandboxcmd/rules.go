//go:build linux && !nonodes

package sandboxcmd

import (
	"encoding/json"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/cli/constitutioncmd"
)

// sandboxRules is the constitution that the flags ask for. One member alone need not vote.
func sandboxRules(cmd *cobra.Command, named, actions []string, members int) (string, error) {
	switch {
	case len(named) == 0 && members == 1:
		named = []string{"sandbox"}
	case len(named) == 0:
		named = []string{"default"}
	}
	files, err := constitutioncmd.ReadWithActions(cmd, named, actions)
	return constitutioncmd.Join(files), err
}

// readIssuers reads files as CCF's sandbox takes them: the arguments of set_jwt_issuer.
func readIssuers(warn io.Writer, files []string) ([]map[string]any, error) {
	var out []map[string]any
	for _, name := range files {
		text, err := textfile.Read(name)
		if err != nil {
			return nil, fmt.Errorf("read token issuer: %w", err)
		}
		var issuer struct {
			Issuer  string          `json:"issuer"`
			JWKS    json.RawMessage `json:"jwks"`
			Refresh bool            `json:"auto_refresh"`
			Bundle  string          `json:"ca_cert_bundle_name"`
		}
		const advice = `a token issuer is {"issuer":"https://…","jwks":{"keys":[…]}}`
		if err := textfile.UnmarshalUnique(text, &issuer); err != nil {
			return nil, hint.Add(fmt.Errorf("%s: %w", name, err), advice)
		}
		command.WarnOfUnknownKeys(warn, name, text, &issuer) // files of CCF have further ones
		if issuer.Issuer == "" {
			return nil, hint.Add(fmt.Errorf("%s: property issuer is missing", name), advice)
		}
		args := map[string]any{"issuer": issuer.Issuer, "auto_refresh": issuer.Refresh}
		if len(issuer.JWKS) > 0 && string(issuer.JWKS) != "null" {
			args["jwks"] = issuer.JWKS
		}
		if issuer.Bundle != "" {
			args["ca_cert_bundle_name"] = issuer.Bundle
		}
		out = append(out, args)
	}
	return out, nil
}
