package managedcmd

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

// refuseWaitingRecovery ends the command if the server says that a recovery waits for votes or shares. The
// server then shows a key that members have not approved, which must not replace the saved certificate.
func (u *networkUp) refuseWaitingRecovery(ctx context.Context, cl *armclient.Client, member, serviceCert string) error {
	var net networkResource
	_, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: u.path}, &net)
	if err != nil && !missing(err) {
		return err
	}
	waiting := net.Properties.Waiting
	if waiting == nil || waiting.For == model.WaitingForSuccessions {
		return nil
	}
	return u.recoveryError(&net, member, serviceCert)
}

// refuseRecoveringNode asks the node too, because the server shows the new key before it reports the wait.
func (u *networkUp) refuseRecoveringNode(ctx context.Context, c *client.Client, net *networkResource, member, serviceCert string) error {
	saved, err := textfile.Read(serviceCert)
	if err == nil && sameService(string(saved), string(net.Properties.ServiceCertificate)) {
		return nil // as in a sealed resume
	}
	var service struct {
		Status tables.ServiceStatus `json:"service_status"`
	}
	_, err = c.Get(ctx, "/node/network", &service)
	if err != nil {
		return err
	}
	if service.Status == tables.ServiceRecovering || service.Status == tables.ServiceWaitingForRecoveryShares {
		return u.recoveryError(net, member, serviceCert)
	}
	return nil
}

// recoveryError names the command with which the member approves the recovery.
func (u *networkUp) recoveryError(net *networkResource, member, serviceCert string) error {
	step := "synod recovery approve --as MEMBER --url " + hint.Quote(net.Properties.AppURI)
	if net.Properties.Waiting != nil {
		step = net.Properties.Waiting.Command
	}
	step = strings.Replace(step, "MEMBER", hint.Quote(member), 1)
	if fileExists(serviceCert) {
		step += " --service-cert " + hint.Quote(serviceCert) // the approval then renews that file
	}
	advice := "check and approve the recovery: "
	if net.Properties.Waiting.ForKeepers() {
		advice = "wait for the keepers, or " + advice
	}
	return hint.Add(fmt.Errorf("%s is being recovered with a new key, so the files in %s stay as they are", net.Name, u.dir), advice+step)
}
