package migrate

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"synod/internal/script/bundle"
	"synod/internal/script/conlint"
	"synod/internal/store/tables"
)

// recordedScripts reviews the constitution and the application in force, and keeps both as files.
func (p *Plan) recordedScripts(ctx context.Context, state tables.Reader) error {
	text, _, err := tables.GetJSON[string](state, tables.Constitution, tables.UnitKey())
	if err != nil {
		return err
	}
	p.texts[constitutionFile] = []byte(text)
	if !p.options.NewService {
		if err := p.constitution(ctx, text); err != nil {
			return err
		}
	}
	endpoints := map[string]map[string]json.RawMessage{}
	if err := tables.EachJSON(state, tables.Endpoints, func(key string, properties json.RawMessage) bool {
		method, path, _ := strings.Cut(key, " ")
		if endpoints[path] == nil {
			endpoints[path] = map[string]json.RawMessage{}
		}
		endpoints[path][strings.ToLower(method)] = properties
		return true
	}); err != nil {
		return err
	}
	if len(endpoints) == 0 {
		p.add(Operator, "application", "the ledger has no JavaScript application. One in C++ does not move, but its tables do: serve them with an application in Go (docs/develop/go.md)")
		return nil
	}
	b := &bundle.Bundle{}
	state.ForEach(tables.Modules, func(name, source []byte) bool {
		b.Modules = append(b.Modules, bundle.Module{Name: strings.TrimPrefix(string(name), "/"), Source: string(source)})
		return true
	})
	if b.Metadata, err = tables.Marshal(object{"endpoints": endpoints}); err != nil {
		return err
	}
	return p.application(b)
}

func (p *Plan) application(b *bundle.Bundle) (err error) {
	if p.texts[bundleFile], err = tables.Marshal(b); err != nil {
		return err
	}
	faults := b.Review()
	if _, err := bundle.Parse(p.texts[bundleFile]); err != nil {
		faults = append(faults, err.Error())
	}
	for _, fault := range faults {
		p.add(Members, "application", "deploy a corrected version: %s", fault)
	}
	if slices.ContainsFunc(b.Modules, func(m bundle.Module) bool { return strings.Contains(m.Source, ".query") }) {
		p.add(Members, "application", "request.query arrives decoded, as up to CCF 7.0.9. If the application was written for a later release, set x-synod-raw-query (docs/develop/javascript.md#read-the-path-and-the-query)")
	}
	if len(faults) == 0 {
		p.add(Works, "application", "its endpoints are valid, and its modules (%d) call no function of ccf that Synod lacks", len(b.Modules))
	}
	return nil
}

// unloadable has the lint's findings for a constitution with which no proposal can pass.
var unloadable = []string{"import", "syntax", "top-level"}

// constitution reports only what the move changes. The other findings of the lint hold in CCF too.
func (p *Plan) constitution(ctx context.Context, text string) error {
	report, err := conlint.Lint(ctx, []conlint.File{{Name: constitutionFile, Text: text}}, conlint.Options{})
	if err != nil {
		return err
	}
	for _, f := range report.Findings {
		switch {
		case slices.Contains(unloadable, f.ID):
			p.add(Blocks, "constitution", "line %d: %s. Replace it in CCF first", f.Line, f.What)
			return nil
		case f.ID == "unknown-function":
			p.add(Members, "constitution", "replace it if you need line %d: %s", f.Line, f.What)
		}
	}
	switch {
	case !strings.Contains(text, "transitionServiceToOpen"):
		p.add(Blocks, "constitution", "it never calls ccf.node.transitionServiceToOpen, so members cannot open the service. Replace it in CCF first")
		return nil
	case !strings.Contains(text, "transition_service_to_open"):
		p.add(Members, "constitution", "it has no action transition_service_to_open: propose its own action instead of running synod recovery open")
	}
	p.add(Works, "constitution", "it runs on Synod, and stays in force")
	if !strings.Contains(text, "nodes.snp.") && !strings.Contains(text, "nodes.virtual.") {
		p.add(Members, "constitution", "it cannot allow other code on SEV-SNP or the virtual platform. Replace it before the first upgrade (docs/govern/constitutions.md)")
	}
	return nil
}
