package managedcmd

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

// shortOperation matches the start of a UUID.
var shortOperation = regexp.MustCompile(`^[0-9a-fA-F-]{4,35}$`)

// operationID returns an operation's UUID, which the server also accepts. Azure's form adds "*" and a digest.
func operationID(name string) string {
	id, _, _ := strings.Cut(name, "*")
	return id
}

// resolveOperation looks for the start of an ID among the operations of the subscription's networks.
// As for tokens and backups, it passes on a text that matches nothing, and the server reports that.
func (n *control) resolveOperation(ctx context.Context, c *cobra.Command, cl *armclient.Client, text string) (string, error) {
	bare := command.BareID(text)
	if !shortOperation.MatchString(bare) {
		return bare, nil
	}
	var candidates []command.Candidate
	err := armclient.List(ctx, cl, n.subscriptionPath()+"/providers/Microsoft.ConfidentialLedger/managedCCFs", func(net networkResource) error {
		operations, err := listOperations(ctx, cl, net.ID)
		for _, op := range operations {
			candidates = append(candidates, command.Candidate{ID: operationID(op.Name)})
		}
		return err
	})
	if err != nil {
		return "", err
	}
	id, err := command.Match(c, "operation", text, candidates)
	return cmp.Or(id, bare), err
}

var nodeArgument = regexp.MustCompile(`^[0-9a-fA-F]+$`)

// resolveNode returns the number of a node, from that number or from the start of its ID.
func resolveNode(ctx context.Context, c *cobra.Command, cl *armclient.Client, network, text string) (string, error) {
	_, err := strconv.ParseUint(text, 10, 31)
	isNumber := err == nil
	if isNumber && len(text) < 4 {
		return text, nil
	}
	var net networkResource
	_, err = cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: network}, &net)
	if err != nil {
		return "", err
	}
	var candidates []command.Candidate
	numbers := map[string]string{}
	for _, node := range net.Properties.Nodes {
		numbers[node.NodeID] = strconv.Itoa(node.Ordinal)
		candidates = append(candidates, command.Candidate{ID: node.NodeID, Name: numbers[node.NodeID]})
	}
	id, err := command.Match(c, "node", text, candidates)
	switch {
	case err != nil:
		return "", err
	case id != "":
		return numbers[id], nil
	case isNumber:
		return text, nil
	}
	return "", invalidNode(c, text)
}

func invalidNode(c *cobra.Command, text string) error {
	return command.Usagef(c, "invalid node %q: want a number or an ID from `synod network nodes`", text)
}

// nodeFlag is a flag that was released for a node's number, and also takes its ID.
type nodeFlag string

// String implements pflag.Value.
func (f *nodeFlag) String() string { return string(*f) }

// Type implements pflag.Value.
func (*nodeFlag) Type() string { return "int" }

// Set implements pflag.Value.
func (f *nodeFlag) Set(text string) error {
	_, err := strconv.Atoi(text)
	if err != nil && !nodeArgument.MatchString(command.BareID(text)) {
		return errors.New("want the number or the ID of a node")
	}
	*f = nodeFlag(text)
	return nil
}

// resolve returns "" for a negative number, which stands for all nodes.
func (f *nodeFlag) resolve(ctx context.Context, c *cobra.Command, cl *armclient.Client, network string) (string, error) {
	number, err := strconv.Atoi(f.String())
	if err == nil && number < 0 {
		return "", nil
	}
	return resolveNode(ctx, c, cl, network, f.String())
}

func (n *control) resolveToken(c *cobra.Command, text string) (string, error) {
	const idLength = 12
	bare := command.BareID(text)
	if len(bare) >= idLength {
		return bare, nil
	}
	var page struct{ Value []model.AccessToken }
	err := n.callTokens(c, armclient.Call{Method: http.MethodGet}, &page)
	if err != nil {
		return "", err
	}
	candidates := make([]command.Candidate, len(page.Value))
	for i, token := range page.Value {
		candidates[i].ID = token.ID
	}
	id, err := command.Match(c, "token", text, candidates)
	return cmp.Or(id, bare), err
}

// resolveBackup completes the name of a backup among those that list returns. Users choose these names, so one
// can be the start of another, and a script that deletes "week-1" twice must not lose "week-10". So in a script,
// only a name that ends in dots is completed.
func (n *control) resolveBackup(c *cobra.Command, text string, list func() ([]command.Candidate, error)) (string, error) {
	shortened := command.BareID(text) != text
	exact := slices.ContainsFunc([]string{"yes", "in-place", "as-of"}, c.Flags().Changed)
	if !shortened && (!n.env.Interactive() || exact) {
		return text, nil
	}
	candidates, err := list()
	if err != nil && shortened { // otherwise the name may be whole, and the user may lack the right to list
		return "", err
	}
	name, err := command.Match(c, "backup", text, candidates)
	if name != "" && name != text {
		command.Note(n.env, "%s stands for the backup %s", text, name)
	}
	return cmp.Or(name, text), err
}

// backupsOfServer lists, for resolveBackup, what the server finds in a store or for a network.
func (n *control) backupsOfServer(ctx context.Context, store, network string) func() ([]command.Candidate, error) {
	return func() ([]command.Candidate, error) {
		ctx, cl, done, err := n.dial(ctx)
		if err != nil {
			return nil, err
		}
		defer done()
		backups, err := listBackups(ctx, cl, n.backupsPath()+queryOf("uri", store, "network", network))
		if err != nil {
			return nil, err
		}
		candidates := make([]command.Candidate, len(backups))
		for i := range backups {
			candidates[i].ID = backups[i].Share
		}
		return candidates, nil
	}
}

// backupsAt is backupsOfServer for an argument NETWORK|ADDRESS.
func (n *control) backupsAt(ctx context.Context, where string) func() ([]command.Candidate, error) {
	switch {
	case strings.HasPrefix(where, "store:"):
		return n.backupsOfServer(ctx, where, "")
	case knownToServer.MatchString(where):
		return n.backupsOfServer(ctx, "", where)
	}
	return func() ([]command.Candidate, error) {
		store, err := openStore(where)
		if err != nil {
			return nil, err
		}
		entries, _, err := backup.List(ctx, store)
		candidates := make([]command.Candidate, len(entries))
		for i := range entries {
			candidates[i].ID = entries[i].Name
		}
		return candidates, err
	}
}
