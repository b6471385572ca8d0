package conlint

import (
	"fmt"
	"maps"
	"slices"

	"synod/internal/script/actiondesc"
)

// descriptions reads what the text says about its own actions. It needs no text that loads: a
// description that ends too early is why some do not.
func (l *linter) descriptions() error {
	all, faults := actiondesc.Read(l.src.text)
	for _, f := range faults {
		l.find(Error, "description", l.src.at(f.At), f.What, f.Do)
	}
	l.described = map[string]actiondesc.Description{}
	for _, d := range all {
		if l.isKnown(d.Name) {
			l.find(Warning, "description-unused", l.src.at(d.At), d.Name+" is a built-in action, so its description is ignored", "remove the description, or give your action another name")
			continue
		}
		if earlier, ok := l.described[d.Name]; ok {
			l.find(Warning, "description-unused", l.src.at(earlier.At), d.Name+" is described again at "+l.src.at(d.At).text()+", and only that description counts", "remove one")
		}
		l.described[d.Name] = d
		for _, f := range d.Check() {
			l.find(Warning, "description-schema", l.src.at(f.At), f.What, f.Do)
		}
	}
	return nil
}

// describedActions finds descriptions without an action.
func (l *linter) describedActions() error {
	for name, d := range l.described {
		if !slices.ContainsFunc(l.subjects, func(s *subject) bool { return s.name == name }) {
			l.find(Error, "description-unused", l.src.at(d.At), name+" is described, but validate does not know it: members get a form whose proposals fail", "correct the name, or add the action")
		}
	}
	return nil
}

// optional checks that validate accepts a description's example without each argument that is not required.
func (l *linter) optional(d actiondesc.Description, example any, ask func(any) (string, error)) error {
	given, _ := example.(args)
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if slices.Contains(d.Required(), name) {
			continue
		}
		without := maps.Clone(given)
		delete(without, name)
		refused, err := ask(without)
		if err != nil {
			return err
		}
		if refused != "" {
			l.find(Warning, "description-schema", l.src.at(d.At), fmt.Sprintf("%s: %.80q is optional in the description, but validate wants it", d.Name, name), `add it to "required"`)
		}
	}
	return nil
}
