package bundle

import (
	"path"
	"path/filepath"
	"strings"
	"unicode/utf16"

	"github.com/evanw/esbuild/pkg/api"

	"synod/internal/base/textfile"
	"synod/internal/script/ccfcalls"
	"synod/internal/script/sourcemap"
)

// unknownCalls warns of calls of functions that the ccf object does not have. Only the
// application's own sources are looked at: packages test for what they use.
func (b *builder) unknownCalls(meta metafile) []string {
	loaders := map[string]api.Loader{
		".js": api.LoaderJS, ".mjs": api.LoaderJS, ".jsx": api.LoaderJSX, ".ts": api.LoaderTS, ".mts": api.LoaderTS, ".tsx": api.LoaderTSX,
	}
	texts, maps := map[string]string{}, map[string][]byte{}
	var files, scripts []string
	for _, file := range sortedKeys(meta.Inputs) {
		loader, ok := loaders[path.Ext(file)]
		if !ok || !strings.HasPrefix(file, "src/") {
			continue
		}
		source, err := textfile.Read(filepath.Join(b.dir, filepath.FromSlash(file)))
		if err != nil {
			continue // esbuild has just read it: it changes, and is built again
		}
		// As a script without types, which the parser knows.
		out := api.Transform(string(source), api.TransformOptions{
			Loader: loader, Format: api.FormatCommonJS, Target: api.ES2020, Charset: api.CharsetUTF8,
			Sourcefile: file, Sourcemap: api.SourceMapExternal, SourcesContent: api.SourcesContentExclude, LogLevel: api.LogLevelSilent,
		})
		files = append(files, file)
		texts[file], maps[file+".map"] = string(out.Code), out.Map
		scripts = append(scripts, string(out.Code))
	}
	missing := ccfcalls.Missing(scripts, ccfcalls.Endpoint)
	if len(missing) == 0 {
		return nil
	}
	spots, err := sourcemap.New(texts, maps)
	if err != nil {
		spots = &sourcemap.Mapper{} // the warning still names the file
	}
	var out []string
	for _, c := range missing {
		f := Fault{File: files[c.Script], Text: c.Name + " does not exist in endpoints, so every call fails"}
		if c.Near != "" {
			f.Text += "; did you mean " + c.Near + "?"
		}
		before := scripts[c.Script][:c.At]
		line := before[strings.LastIndexByte(before, '\n')+1:]
		if at, column, ok := spots.Spot(f.File, strings.Count(before, "\n")+1, len(utf16.Encode([]rune(line)))); ok {
			f.Line, f.Column = at, column+1
		}
		out = append(out, f.String())
	}
	return out
}
