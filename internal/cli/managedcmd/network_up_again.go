package managedcmd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/consortium/charter"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
	"synod/internal/member/activation"
	"synod/internal/member/records"
	"synod/internal/store/tables"
)

// This file has what synod network up does if the network exists already.

// requestFor returns the request to send. A PUT replaces the tags and each property that it has, so the defaults of
// the flags would shrink an existing network to one node.
//
// If a recovery waits for votes or shares, requestFor ends the command. The server then shows a key that members have
// not approved, which must not replace the saved certificate.
func (u *networkUp) requestFor(ctx context.Context, cl *armclient.Client, wanted networkResource, member, serviceCert string) (networkResource, error) {
	var existing networkResource
	_, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: u.path}, &existing)
	if missing(err) {
		return wanted, u.refuseSecondFounding(serviceCert)
	}
	if err != nil {
		return wanted, err
	}
	waiting := existing.Properties.Waiting
	if waiting != nil && waiting.For != model.WaitingForSuccessions && !isOpen(ctx, &existing.Properties) {
		return wanted, u.recoveryError(&existing, member, serviceCert)
	}
	wanted.Tags = existing.Tags
	if existing.Properties.ServiceCertificate == "" { // this request founds the service, so it must fit its charter
		return wanted, u.refuseSecondFounding(serviceCert)
	}
	u.recogniseNewKey(ctx, &existing.Properties)
	u.keepsSettings = !u.passed("app-type") && !u.passed("policy")
	if !u.passed("node-count") {
		wanted.Properties.NodeCount = 0
	}
	if !u.passed("app-type") {
		wanted.Properties.DeploymentType = nil
	}
	return wanted, nil
}

// refuseSecondFounding is for a run that would found a service. If the member trusts one of this name, that service has
// disappeared, and all later commands would take an empty ledger for it.
func (u *networkUp) refuseSecondFounding(serviceCert string) error {
	if !fileExists(serviceCert) && !fileExists(u.trustFileName()) {
		return nil
	}
	return hint.Add(fmt.Errorf("the directory %s has the files of an earlier service, and the server does not have that service, so nothing was created", u.dir),
		"if the network should exist, check the server's address, or restore a backup: see synod backup list. "+
			"For a new network, choose another name, or move the directory away. Keep it: the earlier network's backups and receipts need its files")
}

// isOpen asks the node, because the server still reports the wait for a moment after members have opened the service.
func isOpen(ctx context.Context, network *networkProperties) bool {
	c, err := network.dial()
	if err != nil {
		return false
	}
	defer c.Close()
	status, err := serviceStatus(ctx, c)
	return err == nil && status == tables.ServiceOpen
}

func serviceStatus(ctx context.Context, c *client.Client) (tables.ServiceStatus, error) {
	var service struct {
		Status tables.ServiceStatus `json:"service_status"`
	}
	_, err := c.Get(ctx, "/node/network", &service)
	return service.Status, err
}

// recogniseNewKey is for a network that has been recovered since the last run. With its new key, the network would
// count as a new one that differs from its charter. If the trust file of an earlier run accepts the key, the network is
// still the one that the member has checked. After any failure here, refuseUnsignedKey decides.
func (u *networkUp) recogniseNewKey(ctx context.Context, existing *networkProperties) {
	certificate := string(existing.ServiceCertificate)
	saved, err := u.charters().Load(u.networkAt(u.path))
	if err != nil || saved == nil || !saved.IsOfAnotherKey(certificate) {
		return
	}
	u.activated = saved
	c, err := existing.dial()
	if err != nil {
		return
	}
	defer c.Close()
	err = u.askTrustFile(ctx, c)
	if err != nil {
		return
	}
	err = saved.Recovered(certificate)
	if err != nil {
		command.Warn(u.env, "the network's new key was not saved with its charter: %s", err)
	}
}

// failed ends a run that has not opened the network.
//
// The run may have saved a charter for a new key. The charter in which the member has activated comes back, or the
// next run would take the network for a new one, even if the trust file accepts the key by then.
func (u *networkUp) failed(err error) error {
	if u.activated != nil {
		err = errors.Join(err, u.activated.Restore())
	}
	if errors.As(err, new(*tls.CertificateVerificationError)) {
		return hint.Add(err, "the node has another key than the server has shown, as when a recovery has just begun: see synod network health "+hint.Quote(u.dir))
	}
	return err
}

// changesSinceEarlierRun returns the digest that accepts what has changed since the founding, or "". It is for a run whose
// charter does not know of the activation, as on another machine or after a recovery. Only a run that has activated the
// member writes a trust file. That file has accepted the service, so the member has had a vote on all changes.
func (u *networkUp) changesSinceEarlierRun(ctx context.Context, c *client.Client, in charter.Input) string {
	isNoted := u.saved != nil && slices.Contains(u.saved.Activated, in.Members[0].ID)
	if isNoted || !fileExists(u.trustFileName()) {
		return ""
	}
	result, err := activation.Check(ctx, c, in)
	if err != nil {
		return "" // the check that follows reports it, with advice
	}
	return result.Changes
}

// refuseUnsignedKey keeps the files of an earlier run. A hostile server can show any service under this name, also a
// new one that fits the charter. So the earlier trust file must accept a new key.
func (u *networkUp) refuseUnsignedKey(ctx context.Context, c *client.Client, name, serviceCert string) error {
	saved, err := textfile.Read(serviceCert)
	if err == nil && sameService(string(saved), string(c.ServiceCertificate())) {
		return nil
	}
	if !fileExists(serviceCert) && !fileExists(u.trustFileName()) {
		return nil
	}
	err = u.askTrustFile(ctx, c)
	if err == nil {
		return nil
	}
	err = fmt.Errorf("the server shows a new key for %s, and %s does not accept that key, so the saved certificate stays: %w", name, u.trustFileName(), err)
	return hint.Add(command.Unverified(err), "if members have recovered the network, ask them to run synod trust sign. "+
		"If you have checked the new key in another way, save its certificate as "+hint.Quote(serviceCert))
}

// askTrustFile returns an error unless the trust file of an earlier run accepts the client's service.
func (u *networkUp) askTrustFile(ctx context.Context, c *client.Client) error {
	trust, err := command.ReadPolicy(u.env, u.trustFileName())
	if err != nil {
		return err
	}
	if !command.IsTrustFile(trust) {
		return errors.New("the file names no members")
	}
	_, err = records.TrustFile(ctx, c, trust)
	return err
}

// refuseRecoveringNode asks the node too, because the server shows the new key before it reports the wait.
func (u *networkUp) refuseRecoveringNode(ctx context.Context, c *client.Client, net *networkResource, member, serviceCert string) error {
	saved, err := textfile.Read(serviceCert)
	if err == nil && sameService(string(saved), string(net.Properties.ServiceCertificate)) {
		return nil // as in a sealed resume
	}
	status, err := serviceStatus(ctx, c)
	if err != nil {
		return err
	}
	if status == tables.ServiceRecovering || status == tables.ServiceWaitingForRecoveryShares {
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
