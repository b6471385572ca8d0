package main

import (
	"bytes"
	"encoding/hex"
	"path/filepath"
	"slices"
	"strings"
	"time"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

// binary is one executable file of a release, with what it contains.
type binary struct {
	name      string // "linux-amd64/bin/synod"
	sha256    string
	materials []material
}

// writeBOM writes the bill of materials of all binaries, as CycloneDX.
func writeBOM(dist string, src source, binaries []binary) error {
	bom := cdx.NewBOM()
	bom.Metadata = &cdx.Metadata{
		Timestamp: src.time.Format(time.RFC3339),
		Component: &cdx.Component{BOMRef: "synod", Type: cdx.ComponentTypeApplication, Name: "synod", Version: src.version},
		Properties: &[]cdx.Property{
			{Name: "synod:commit", Value: src.commit}, {Name: "synod:go", Value: src.goVersion}, {Name: "synod:nodejs", Value: src.nodeVersion},
		},
	}
	var components, libraries []cdx.Component
	var edges []cdx.Dependency
	var refs []string
	seen := map[string]bool{}
	for _, p := range binaries {
		refs = append(refs, p.name)
		components = append(components, cdx.Component{
			BOMRef: p.name, Type: cdx.ComponentTypeApplication, Name: p.name, Version: src.version,
			Hashes: &[]cdx.Hash{{Algorithm: cdx.HashAlgoSHA256, Value: p.sha256}},
		})
		var inside []string
		for _, m := range p.materials {
			inside = append(inside, m.purl)
			if !seen[m.purl] {
				seen[m.purl] = true
				libraries = append(libraries, m.component())
			}
		}
		slices.Sort(inside)
		edges = append(edges, cdx.Dependency{Ref: p.name, Dependencies: &inside})
	}
	slices.SortFunc(libraries, func(a, b cdx.Component) int { return strings.Compare(a.BOMRef, b.BOMRef) })
	components = append(components, libraries...)
	edges = append([]cdx.Dependency{{Ref: "synod", Dependencies: &refs}}, edges...)
	bom.Components, bom.Dependencies = &components, &edges
	var b bytes.Buffer
	if err := cdx.NewBOMEncoder(&b, cdx.BOMFileFormatJSON).SetPretty(true).Encode(bom); err != nil {
		return err
	}
	return write(filepath.Join(dist, "synod-"+src.version+".cdx.json"), b.Bytes())
}

func (m material) component() cdx.Component {
	c := cdx.Component{BOMRef: m.purl, Type: cdx.ComponentTypeLibrary, Name: m.name, Version: m.version, PackageURL: m.purl}
	if m.hash != nil {
		algorithm := cdx.HashAlgoSHA256
		if len(m.hash) == 64 {
			algorithm = cdx.HashAlgoSHA512
		}
		c.Hashes = &[]cdx.Hash{{Algorithm: algorithm, Value: hex.EncodeToString(m.hash)}}
	}
	if m.license != "" {
		c.Licenses = &cdx.Licenses{{Expression: m.license}}
	}
	return c
}
