package managedcmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/reboot"
	"synod/internal/cli/command"
	"synod/internal/consortium/charter"
	"synod/internal/consortium/genesis"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/built"
	"synod/internal/member/activation"
	"synod/internal/trust/evidence"
)

// CharterOfRequest returns the charter of the network that synod network create --file makes, with or
// without --after-reboot.
func CharterOfRequest(env *command.Env, file string, afterReboot reboot.Choice, o charter.Options) (*charter.Charter, error) {
	var body networkResource
	if err := readRequest(env, file, &body); err != nil {
		return nil, err
	}
	body.Properties.AfterReboot = cmp.Or(afterReboot, body.Properties.AfterReboot)
	return charterOf(body, o)
}

func charterOf(body networkResource, o charter.Options) (*charter.Charter, error) {
	request, err := json.Marshal(body)
	if err != nil {
		return nil, fmt.Errorf("encode the request: %w", err)
	}
	o.Example = func(name string) (*genesis.Application, error) {
		if !slices.Contains(model.FirstApps(), name) {
			return nil, nil
		}
		application, err := built.Application(name)
		if err != nil {
			return nil, fmt.Errorf("this synod was built without the application %s: use that of a release", name)
		}
		return application, nil
	}
	return charter.FromRequest(request, o)
}

// founder creates a network, and keeps its charter.
type founder struct {
	*control
	policyFile, out string
	// keepsSettings says that the request leaves a founded network as it is, so its charter lacks the settings that were not passed.
	keepsSettings bool

	policy  *evidence.Policy  // may be nil
	charter []byte            // nil if the request has none
	saved   *activation.Saved // nil unless member activate finds it
}

func newFounder(n *control, c *cobra.Command) *founder {
	f := &founder{control: n}
	c.Flags().StringVar(&f.policyFile, "policy", "", "`file` with the code that the charter allows; see synod attest policy")
	return f
}

func (f *founder) makeCharter(name string, body networkResource) error {
	policy, err := command.ReadPolicy(f.env, f.policyFile)
	if err != nil {
		return err
	}
	f.policy = policy
	made, err := charterOf(body, charter.Options{Name: name, Policy: policy})
	if err != nil {
		return err
	}
	f.charter, err = made.Encode()
	return err
}

// create sends the request body. The charter is made of the user's input wanted, so that nothing in it comes from the server.
func (f *founder) create(ctx context.Context, cl *armclient.Client, at string, wanted, body networkResource, noWait bool, made *networkResource) error {
	noCharter := f.makeCharter(path.Base(at), wanted)
	if errors.Is(noCharter, charter.ErrOperatorVotes) {
		return noCharter
	}
	if noCharter != nil && f.policyFile+f.out != "" {
		return fmt.Errorf("make the charter: %w", noCharter)
	}
	err := f.write(ctx, cl, armclient.Call{Method: http.MethodPut, Path: at, In: body}, noWait, made)
	if noCharter != nil {
		if err == nil { // otherwise the server's error says better what is wrong with the request
			command.Warn(f.env, "the network has no charter, so activation compares only each member's own key: %s", noCharter)
			f.forgetCharter(at)
			f.noteNetwork(at, made)
		}
		return err
	}
	// A network can come up although the command fails. But a refused request must not replace the charter of an existing one.
	refused := err != nil && made.Name == ""
	if refused {
		if old, _ := f.charters().Load(f.networkAt(at)); old != nil {
			return err
		}
	}
	f.save(at, made, refused)
	if f.out != "" {
		return errors.Join(err, command.Save(f.env.Stderr, f.out, f.charter))
	}
	return err
}

func (f *founder) save(at string, made *networkResource, refused bool) {
	saved, err := f.charters().Save(f.networkAt(at), f.charter, made.Properties.AppURI, string(made.Properties.ServiceCertificate))
	if err == nil && refused {
		saved.Refused = true
		err = saved.Write()
	}
	if err != nil {
		command.Warn(f.env, "the charter was not saved, so synod member activate needs it in --charter: %s", err)
		return
	}
	if !f.keepsSettings && !bytes.Equal(saved.Charter, f.charter) {
		command.Warn(f.env, "the network was founded by an earlier request of yours, whose charter differs from this one's. It keeps the charter %s", saved.File())
	}
	f.saved = saved
}

func (n *control) charters() activation.Store { return activation.NewStore(n.env.State()) }

// networkAt names the network with a path among the saved charters.
func (n *control) networkAt(at string) string { return strings.TrimRight(n.address(), "/") + at }

// noteNetwork binds a network's charter to the address and the key that the user is about to be shown.
func (n *control) noteNetwork(at string, net *networkResource) {
	err := n.charters().Note(n.networkAt(at), net.Properties.AppURI, string(net.Properties.ServiceCertificate))
	if err != nil {
		command.Warn(n.env, "the network's address was not saved with its charter: %s", err)
	}
}

// noteIdentity is noteNetwork for a response of the identity service.
func (n *control) noteIdentity(name, address, certificate string) {
	err := n.charters().NoteByName(n.networkAt(""), name, address, certificate)
	if err != nil {
		command.Warn(n.env, "the network's key was not saved with its charter: %s", err)
	}
}

func (n *control) forgetCharter(at string) {
	if err := n.charters().Remove(n.networkAt(at)); err != nil {
		command.Warn(n.env, "the network's earlier charter was not removed: %s", err)
	}
}
