package join

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"time"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/net/transport"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/nodewire"
	"synod/internal/store/sealing"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
)

// Client sends requests to nodes of the service, for a node that joins it or that needs
// a snapshot.
type Client struct {
	Config      *config.Config
	Log         core.Logger
	ID          *core.Identity
	ReadReplica bool
	Service     *custody.Service
	Platform    *core.Platform
	Listeners   *core.Listeners
	Snapshots   *snapshot.Dir
	Releases    *ReleaseCheck // nil unless the node was started to join

	KeyProof  []byte // proves that this node has the service's keys; see proveKey; set before the first request to join
	Statement []byte // transparent statement about this node's host data, or nil; see ReadStatement
}

const (
	// joinResponseMax is the maximum size of the response to a join request, in bytes.
	joinResponseMax = 64 << 20
	// TryTimeout is the time limit for one request to join.
	TryTimeout = 10 * time.Second
	// FirstRetry is the first pause of a node that must wait. The pause doubles up to
	// command.join.retry_timeout.
	FirstRetry = 20 * time.Millisecond
)

// TLSConfig presents the node's self-signed certificate, and requires that the service has
// endorsed the other node's certificate.
func (j *Client) TLSConfig() *tls.Config {
	return &tls.Config{
		MinVersion:           tls.VersionTLS12,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return j.ID.Self.Load().TLS, nil },
		InsecureSkipVerify:   true, //nolint:gosec // names are not checked; VerifyConnection checks what counts
		VerifyConnection: func(state tls.ConnectionState) error {
			service := j.Service.Certificate()
			roots := transport.ServiceRoots(service)
			_, err := state.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
			if err == nil {
				err = transport.CheckPinned(state.PeerCertificates[0], service)
			}
			invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
			switch {
			case ok && invalid.Reason == x509.Expired:
				// Not ErrForeign: the node asks again until the certificate is valid.
				return fmt.Errorf("%w: %s", err, hint.Certificate(err, time.Now(), "let members set new dates; a new service certificate also belongs in command.service_certificate_file"))
			case err != nil:
				return fmt.Errorf("%w: the target is not a node of the service whose certificate is in command.service_certificate_file (%s): %w",
					ErrForeign, j.Config.Command.ServiceCertificateFile, err)
			}
			return nil
		},
	}
}

// Open returns a client for requests to nodes of the service.
func (j *Client) Open() *http.Client {
	return &http.Client{
		Transport:     transport.Direct(j.TLSConfig()),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Timeout:       FetchTimeout,
	}
}

// From says where the log of a joining node begins.
type From struct {
	After synod.SeqNo // the seqno of its snapshot, or 0
	// Changed says that the node has chosen this snapshot after its first request. A giver of the keys knows the key
	// holders only up to the request that it has committed, and the snapshot could skip later ones. So the giver
	// must commit the new seqno first.
	Changed bool
}

// AskToJoin sends one request to join. next is the address for the next request, if it is another one.
func (j *Client) AskToJoin(ctx context.Context, client *http.Client, target string, from From) (response *Response, next string, err error) {
	info, err := j.Listeners.NodeInfo(j.ID, j.Platform)
	if err != nil {
		return nil, "", err
	}
	body, err := json.Marshal(joinRequest{
		NodeInfoNetwork: tables.NodeInfo{NodeToNodeInterface: info.NodeToNodeInterface, RPCInterfaces: info.RPCInterfaces, WillLocallySealLedgerSecrets: info.WillLocallySealLedgerSecrets},
		QuoteInfo:       info.QuoteInfo, PublicEncryptionKey: info.EncryptionPubKey, StartupSeqno: new(uint64(from.After)),
		CertificateSigningRequest: info.CertificateSigningRequest, NodeData: info.NodeData, Synod: &SpokenJoins, KeyProof: j.KeyProof,
		Statement: j.Statement, Reader: j.ReadReplica, SnapshotChanged: from.Changed,
	})
	if err != nil {
		return nil, "", err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+target+"/node/join", bytes.NewReader(body))
	if err != nil {
		return nil, "", fmt.Errorf("%w: command.join.target_rpc_address: %w", ErrRefused, err)
	}
	req.Header.Set("content-type", "application/json")
	resp, err := client.Do(req)
	if errors.Is(err, ErrForeign) {
		return nil, "", fmt.Errorf("%w: %w", ErrRefused, err)
	}
	if err != nil {
		return nil, "", err
	}
	defer resp.Body.Close()
	text, err := textfile.ReadAll(resp.Body, joinResponseMax)
	if err != nil {
		return nil, "", err
	}
	response, next, err = j.readResponse(resp, text)
	ignoresChange := response != nil && response.Synod != nil && response.Synod.Version < fetchesWhenTrusted
	if from.Changed && ignoresChange && info.QuoteInfo.OnHardware() {
		return nil, "", fmt.Errorf("%w: this node had to change its snapshot, which %s, a node of 0.6.0, cannot confirm: remove this node from the service, and start a new one",
			ErrRefused, target)
	}
	return response, next, err
}

func (j *Client) readResponse(resp *http.Response, text []byte) (*Response, string, error) {
	switch code := resp.StatusCode; {
	case code == http.StatusOK:
		response := &Response{}
		if err := json.Unmarshal(text, response); err != nil {
			return nil, "", fmt.Errorf("invalid response to the join request: %w", err)
		}
		return response, "", nil
	case code == http.StatusTemporaryRedirect || code == http.StatusPermanentRedirect:
		to, err := url.Parse(resp.Header.Get("location"))
		if err != nil || to.Host == "" {
			return nil, "", fmt.Errorf("invalid redirect: location %q", resp.Header.Get("location"))
		}
		if !j.Config.Command.Join.FollowRedirect {
			return nil, "", fmt.Errorf("redirected to %q, and command.join.follow_redirect is false: join through that node", resp.Header.Get("location"))
		}
		return nil, to.Host, nil
	case code >= 400 && code < 500:
		// CCF's test suites search for the body in the log (CCF: tests/infra/network.py).
		refusal := ErrRefused
		if bytes.Contains(text, []byte(synod.CodeStartupSeqnoIsOld)) {
			refusal = ErrSnapshotTooOld
		}
		return nil, "", fmt.Errorf("%w: %s responded with %s: %s", refusal, resp.Request.URL.Host, resp.Status, text)
	default:
		return nil, "", fmt.Errorf("status %d: %s", code, text)
	}
}

// PreviousIdentities returns the PEM certificate of the service that this one has recovered, if there is one. If that
// had written no snapshot yet, the certificate that has signed the target's snapshot follows.
func (j *Client) PreviousIdentities(ctx context.Context) []string {
	client := &http.Client{Transport: transport.Direct(j.TLSConfig()), CheckRedirect: transport.KeepTLS, Timeout: TryTimeout}
	defer client.CloseIdleConnections()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+j.Config.Command.Join.TargetRPCAddress+"/node/service/previous_identity", nil)
	if err != nil {
		return nil
	}
	resp, err := client.Do(req)
	if err != nil {
		j.Log.LogAttrs(ctx, slog.LevelWarn, "cannot ask which service was recovered", slog.String("err", err.Error()))
		return nil
	}
	defer resp.Body.Close()
	var out nodewire.PreviousIdentity
	if resp.StatusCode != http.StatusOK || json.NewDecoder(io.LimitReader(resp.Body, identityMax)).Decode(&out) != nil {
		return nil
	}
	return slices.DeleteFunc([]string{out.PreviousServiceIdentity, out.SnapshotIdentity}, func(pem string) bool { return pem == "" })
}

// ProveKey signs this node's key with the service's key. This is possible if an earlier
// process of this node has sealed the service's key. Members have allowed this, so that the
// service can resume without them. Otherwise proveKey returns nil.
func (j *Client) ProveKey(ctx context.Context) []byte {
	path := j.Config.OutputFiles.SealedLedgerSecretLocation
	if path == "" || !j.Platform.CanSeal() {
		return nil
	}
	var proof []byte
	self, err := identity.ParseCertPEM([]byte(j.ID.SelfSigned()))
	if err == nil {
		proof, err = custody.ProveSealed(sealing.NewDir(path, nil, j.Platform.SealingKey), j.Service, self)
	}
	if err != nil {
		j.Log.LogAttrs(ctx, slog.LevelWarn, "cannot prove possession of the service key with the sealed secrets; members have to trust this node", slog.String("directory", path), slog.String("err", err.Error()))
	}
	return proof
}

var (
	// ErrRefused means that the service refuses this node permanently.
	ErrRefused = errors.New("join refused")
	// ErrSnapshotTooOld is the ErrRefused for a node that needs a newer snapshot.
	ErrSnapshotTooOld = fmt.Errorf("%w", ErrRefused)
	// ErrForeign means that the other side is not a node of this service. CCF's test suites
	// search for the text (CCF: tests/infra/network.py).
	ErrForeign = errors.New("invalid cert on handshake")
)
