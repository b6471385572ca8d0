package constitutions

import (
	"embed"
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

//go:embed default/*.js sandbox/*.js operator/*.js operator_provisioner/*.js veto/*.js roles/*.js managed/*.js ledger/*.js seats/*.js
var files embed.FS

// Default returns the constitution in which a majority of the active members decides.
func Default() string { return joined("default/resolve.js") }

// Sandbox returns a constitution that accepts every proposal at once. It is for a
// developer's own service.
func Sandbox() string { return joined("sandbox/resolve.js") }

// Operator returns the constitution for services with operators. Operators are members with
// a mark in their member data. They have no vote, but can add and remove other operators. A
// majority of the other active members decides everything else.
func Operator() string { return joined("operator/resolve.js") }

// OperatorProvisioner returns the constitution for services with provisioners and
// operators. Both are members with a mark in their member data, and have no vote.
// Provisioners can add and remove operators, and do nothing else. A majority of the other
// active members decides everything else.
func OperatorProvisioner() string { return joined("operator_provisioner/resolve.js") }

// Veto returns the constitution in which one vote against a proposal rejects it. Otherwise
// a majority decides, as in the default constitution.
func Veto() string { return joined("veto/resolve.js") }

// Roles returns the default constitution with one more action,
// set_role_definition, for applications that keep roles in their tables.
func Roles() string { return joined("default/resolve.js", "roles/set_role_definition.js") }

// Managed returns the constitution for the networks of a managed service. The operator is a
// member with a mark in its member data. It has no vote, but can pass the actions for
// running nodes alone. A majority of the other active members decides everything else. The
// first members count in every vote, even before they are active. A proposal that can no longer pass is rejected.
// The constitution has two more actions, approve_release and withdraw_release. more
// lists further action files to add, for example with the service's own actions.
func Managed(more ...string) string {
	return joinedWith(more, "managed/resolve.js", "managed/releases.js")
}

// Seats returns the constitution for a service whose nodes are run by several hosts. Members give each host a
// seat, in which it can replace one node without a vote. A majority of the members who are no operators decides
// everything else. more lists further action files, as for Managed.
func Seats(more ...string) string {
	return joinedWith(more, "seats/resolve.js", "seats/seats.js")
}

// LedgerActions returns the action file that a service of synod-ledger needs. It goes after the default actions.
func LedgerActions() string { return read("ledger/ledger.js") }

// Names returns the names of the constitutions for Files.
func Names() []string {
	return []string{"default", "sandbox", "operator", "operator_provisioner", "veto", "roles", "managed", "ledger", "seats"}
}

// Files returns the files that are specific to a constitution. "default" has all four
// files. "roles" and "ledger" have one action file to add after the default actions. All others have a
// resolve.js that replaces the default one; "managed" and "seats" also have an action file.
func Files(name string) (fs.FS, error) {
	sub, err := fs.Sub(files, name)
	if err != nil {
		return nil, err
	}
	if _, err := fs.Stat(sub, "."); err != nil {
		return nil, fmt.Errorf("unknown constitution %q: %w", name, err)
	}
	return sub, nil
}

// Parts returns the paths, in the directory constitutions, of all files of a constitution, in
// the order in which they are joined.
func Parts(name string) ([]string, error) {
	if !slices.Contains(Names(), name) {
		return nil, fmt.Errorf("unknown constitution %q: want one of %s", name, strings.Join(Names(), ", "))
	}
	switch name {
	case "roles":
		return parts("default/resolve.js", "roles/set_role_definition.js"), nil
	case "ledger":
		return parts("default/resolve.js", "ledger/ledger.js"), nil
	case "managed":
		return parts("managed/resolve.js", "managed/releases.js"), nil
	case "seats":
		return parts("seats/resolve.js", "seats/seats.js"), nil
	}
	return parts(name + "/resolve.js"), nil
}

func parts(resolve string, more ...string) []string {
	return slices.Concat([]string{"default/actions.js"}, more, []string{"default/validate.js", resolve, "default/apply.js"})
}

// joined returns the parts as one module, with the given resolve. The files in more come
// after the default actions.
func joined(resolve string, more ...string) string { return joinedWith(nil, resolve, more...) }

// joinedWith does the same as joined, with further texts after the actions.
func joinedWith(texts []string, resolve string, more ...string) string {
	var all []string
	for _, name := range parts(resolve, more...) {
		if name == "default/validate.js" {
			all = append(all, texts...)
		}
		all = append(all, read(name))
	}
	return strings.Join(all, "\n")
}

func read(name string) string {
	b, err := files.ReadFile(name)
	if err != nil {
		panic(err) // cannot happen: the files are embedded
	}
	return string(b)
}
