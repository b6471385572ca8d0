package bundle

import (
	"slices"

	"synod/internal/script/webapi"
)

// timeZonesImport resolves the import to an empty module. The data is a feature of the web's API, so that
// every entry loads it first, whichever file has the import.
var timeZonesImport = builtIn(webapi.TimeZones, "export {}")

// imports reports whether a source imports the specifier.
func (m metafile) imports(specifier string) bool {
	for _, input := range m.Inputs {
		for _, imported := range input.Imports {
			if imported.Original == specifier {
				return true
			}
		}
	}
	return false
}

// noteTimeZones lets members see the time zones as a dependency, if they are among the features.
func (r *Result) noteTimeZones(features []webapi.Feature) (err error) {
	if slices.ContainsFunc(features, func(f webapi.Feature) bool { return f.Import == webapi.TimeZones }) {
		r.builtIns[webapi.TimeZones], err = webapi.TimeZonesVersion()
	}
	return err
}
