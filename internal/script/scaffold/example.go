package scaffold

import (
	"fmt"
	"io/fs"
	"path"
	"strings"

	"synod/clients/typescript"
	"synod/examples"
)

// Template is an example application from which a project can start.
type Template struct{ Name, Purpose string }

// Unlike Templates, these have no web page, and need no npm.
const (
	Invoices  = "invoices"
	KeyBroker = "key-broker"
)

// NeedsNpm reports whether the project is one of Templates.
func (p Project) NeedsNpm() bool {
	return p.Template != "" && p.Template != Invoices && p.Template != KeyBroker
}

// Templates returns the templates that have a web page and actions.
func Templates() []Template {
	return []Template{
		{"shared-risk", "banks pool private data, and see only aggregates"},
		{"four-eyes", "several organisations approve changes to another system"},
		{"registry", "a public register of signed statements"},
	}
}

var keyBroker = Template{KeyBroker, "secrets go only to code that members and their owners have approved"}

// FirstTemplates returns the templates with which a managed network can start.
func FirstTemplates() []Template { return append(Templates(), keyBroker) }

func allTemplates() []Template {
	return append(Templates(), Template{Invoices, "banks finance each invoice only once: tables, jobs and a feed"}, keyBroker)
}

// TemplateList describes all templates. Each line begins with a line feed.
func TemplateList() string {
	var list strings.Builder
	for _, t := range allTemplates() {
		fmt.Fprintf(&list, "\n  %-12s %s", t.Name, t.Purpose)
	}
	return list.String()
}

func checkTemplate(name string) error {
	for _, t := range allTemplates() {
		if t.Name == name {
			return nil
		}
	}
	return fmt.Errorf("unknown template %q; use one of these:%s", name, TemplateList())
}

// plainExampleFiles returns the project of the small application, with a template's files in the place of its own.
func plainExampleFiles(p Project) (map[string]string, error) {
	files, err := ownFiles(p)
	if err != nil {
		return nil, err
	}
	if p.Template == KeyBroker {
		files["package.json"] = strings.Replace(files["package.json"], "--app . ", "--app . --actions constitution ", 1)
	}
	for dir, pattern := range map[string]string{".": "/*.*", "src": "/src/*", "constitution": "/constitution/*"} {
		err := addFiles(files, dir, examples.Files, p.Template+pattern)
		if err != nil {
			return nil, err
		}
	}
	return files, nil
}

const scripts = `"scripts": {
    "build": "synod app build .",
    "check": "tsc -p . && tsc -p web",
    "start": "synod sandbox --app . --actions constitution --watch",
    "test": "synod app test ."
  },
  `

// exampleFiles returns the files of a project that starts from a template, by name. In the
// repository, the kit, the client and the npm packages are outside an example. The project has them inside.
func exampleFiles(p Project) (map[string]string, error) {
	ignore, err := templates.ReadFile("templates/ts/gitignore.tmpl")
	if err != nil {
		return nil, fmt.Errorf("read template: %w", err)
	}
	files := map[string]string{".gitignore": string(ignore)}
	err = fs.WalkDir(examples.Files, ".", func(file string, d fs.DirEntry, err error) error {
		name, own := strings.CutPrefix(file, p.Template+"/")
		if err != nil || d.IsDir() || !own && path.Dir(file) != "." && !strings.HasPrefix(file, "kit/") {
			return err
		}
		content, err := examples.Files.ReadFile(file)
		text := string(content)
		switch {
		case own && path.Base(name) == "tsconfig.json":
			text = strings.NewReplacer(`"../kit/`, `"./kit/`, `../../kit/`, `../kit/`).Replace(text)
		case name == "kit/web/client.ts":
			text = strings.Replace(text, "../../../clients/typescript/src/", "../client/", 1)
		case name == "package.json":
			text = strings.Replace(text, `"dependencies"`, scripts+`"dependencies"`, 1)
			fallthrough
		case name == "package-lock.json":
			text = strings.ReplaceAll(text, `"name": "examples"`, `"name": "`+p.Name+`"`)
		}
		files[name] = text
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read template: %w", err)
	}
	// The package of the TypeScript client is in no registry.
	return files, addFiles(files, "kit/client", typescript.Page, "src/*")
}
