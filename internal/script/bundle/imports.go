package bundle

import (
	"path"
	"strings"

	"synod/internal/script/webapi"
)

// noteImports notes the imports that a reader of the files could not follow: a link or a setting
// decides where they lead.
func (in *inputs) noteImports(meta metafile) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.redirected == nil {
		in.redirected = map[string]string{}
	}
	stems := map[string]int{}
	for file := range meta.Inputs {
		stems[stemOf(file)]++
	}
	for file, input := range meta.Inputs {
		if strings.Contains("/"+file, "/node_modules/") || isOfFetch(file) {
			continue
		}
		for _, imported := range input.Imports {
			if imported.External || imported.Original == "" || imported.Original == fetchAPI || imported.Original == webapi.TimeZones {
				continue
			}
			written, found := strings.TrimSuffix(imported.Original, forBrowser), ownerOf(strings.TrimPrefix(imported.Path, "browser:"))
			named := ownerOf("node_modules/" + written)
			if strings.HasPrefix(written, ".") {
				named = path.Join(path.Dir(file), written)
			}
			stem := stemOf(strings.TrimSuffix(named, ".js") + ".js")
			if found != named && (stemOf(found) != stem || stems[stem] > 1) {
				in.redirected["import "+written+" in "+file] = found
			}
		}
	}
}

// stemOf returns a path without the parts that an import may leave out.
func stemOf(file string) string {
	return strings.TrimSuffix(strings.TrimSuffix(file, path.Ext(file)), "/index")
}
