package jobs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/client"
)

const (
	// route lists the jobs. route/NAME takes one step of a job.
	route = "/synod/jobs"
	// mark is the key in an endpoint's openapi by which the build marks these two endpoints.
	mark = "x-synod-jobs"

	jobsMax     = 1000
	responseMax = 256 << 10
	// commitTimeout bounds the wait for a commit after the response. The step itself may take as
	// long as members allow a script, so only the client's limits apply to it.
	commitTimeout = time.Minute
)

var (
	nameForm = regexp.MustCompile(`^[A-Za-z0-9_.$-]{1,200}$`)
	codeForm = regexp.MustCompile(`^[A-Za-z]{1,60}$`)

	errProtocol = errors.New("the application does not respond as the jobs of synod:db do")
)

// Node is a connection to a node. A *client.Client is one.
type Node interface {
	Do(ctx context.Context, r client.Request) (*client.Response, error)
	Governance(ctx context.Context, path string, out any) error
	WaitCommitted(ctx context.Context, id synod.TxID) error
	// Close closes idle connections. A later request opens a new one.
	Close()
}

// Job is a job as its application lists it.
type Job struct {
	Name string `json:"name"`
	Due  bool   `json:"due"`
	// NextMS is the time until the job is due, in milliseconds; nil if no such time is known.
	NextMS *float64 `json:"next_ms,omitempty"`
	// Serves says of a migration that its table refuses no call meanwhile. Bundles up to 0.6.0 do not tell.
	Serves bool `json:"serves,omitempty"`
	Progress
}

// List returns the jobs of the deployed application. It takes no step.
func List(ctx context.Context, node Node) ([]Job, error) {
	marked, err := hasJobs(ctx, node)
	if err != nil || !marked {
		return nil, err
	}
	return list(ctx, node)
}

// Checksum returns a number that changes when a deployment is committed. Nodes neither log nor count this request.
func Checksum(ctx context.Context, node Node) (uint32, error) {
	resp, err := node.Do(ctx, client.Request{Path: "/node/metrics"})
	if err != nil {
		return 0, fmt.Errorf("read /node/metrics: %w", err)
	}
	var metrics struct {
		Synod struct {
			AppChecksum uint32 `json:"app_checksum"`
		} `json:"synod"`
	}
	err = json.Unmarshal(resp.Body, &metrics)
	return metrics.Synod.AppChecksum, err
}

// hasJobs asks governance. A trial request could reach a handler that takes every path.
func hasJobs(ctx context.Context, node Node) (bool, error) {
	var deployed struct {
		Endpoints map[string]map[string]struct {
			OpenAPI json.RawMessage `json:"openapi"`
		} `json:"endpoints"`
	}
	err := node.Governance(ctx, "service/javascript-app?case=original", &deployed)
	if err != nil {
		return false, err
	}
	isMarked := func(method, path string) bool {
		var fields map[string]json.RawMessage
		err := json.Unmarshal(deployed.Endpoints[path][method].OpenAPI, &fields)
		return err == nil && string(fields[mark]) == "true"
	}
	return isMarked(http.MethodGet, route) && isMarked(http.MethodPost, route+"/{name}"), nil
}

func list(ctx context.Context, node Node) ([]Job, error) {
	var out struct {
		Jobs []struct {
			Job
			Phase   any `json:"phase"`
			Percent any `json:"percent"`
		} `json:"jobs"`
	}
	err := call(ctx, node, http.MethodGet, route, &out)
	switch {
	case err != nil:
		return nil, err
	case out.Jobs == nil:
		return nil, fmt.Errorf(`%w: "jobs" is missing`, errProtocol)
	case len(out.Jobs) > jobsMax:
		return nil, fmt.Errorf("%w: it lists %d jobs, and the limit is %d", errProtocol, len(out.Jobs), jobsMax)
	}
	seen := map[string]bool{}
	all := make([]Job, len(out.Jobs))
	for i, job := range out.Jobs {
		leavesPath := strings.Trim(job.Name, ".") == ""
		if !nameForm.MatchString(job.Name) || leavesPath || seen[job.Name] {
			return nil, fmt.Errorf("%w: job number %d needs a name of its own that matches %s", errProtocol, i+1, nameForm)
		}
		seen[job.Name] = true
		all[i] = job.Job
		all[i].Progress = progressOf(job.Phase, job.Percent)
	}
	return all, nil
}

// step takes one step of a job, if the application finds it due.
func step(ctx context.Context, node Node, name string) (ran, more bool, err error) {
	var out struct {
		Ran  *bool `json:"ran"`
		More bool  `json:"more"`
	}
	err = call(ctx, node, http.MethodPost, route+"/"+name, &out)
	if err != nil {
		return false, false, err
	}
	if out.Ran == nil {
		return false, false, fmt.Errorf(`%w: "ran" is missing`, errProtocol)
	}
	return *out.Ran, out.More, nil
}

// call returns once the response is committed. That holds for reads too: a job may look finished only
// because of another caller's step, which an election can still undo.
func call(ctx context.Context, node Node, method, path string, out any) error {
	resp, err := node.Do(ctx, client.Request{
		Method: method, Path: "/app" + path, Wait: client.WaitCommitted, BodyMax: responseMax, IgnoreLocation: true,
	})
	switch {
	case resp != nil && resp.Status != http.StatusOK:
		return refusal(resp.Status, err)
	case errors.Is(err, client.ErrTooLarge):
		return fmt.Errorf("%w: the response has more than %d bytes", errProtocol, responseMax)
	case err != nil:
		return err
	}
	err = json.Unmarshal(resp.Body, out)
	if err != nil {
		return fmt.Errorf("%w: the response is not the expected JSON", errProtocol) // the error would quote it
	}
	if resp.TxStatus == synod.TxCommitted || resp.TxID.IsZero() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	return node.WaitCommitted(ctx, resp.TxID)
}

// refusal leaves out the response's message. It can have an exception's text, and this error goes to operators.
func refusal(status int, err error) error {
	code := "UnexpectedResponse"
	wire, ok := errors.AsType[*synod.Error](err)
	if ok && codeForm.MatchString(wire.Code) {
		code = wire.Code
	}
	if code == "StaleCursor" {
		return synod.Errorf(status, code, "an index or sum has changed while the job was reading it. Deploy a step that catches StaleCursor, and begins again")
	}
	if status == http.StatusGatewayTimeout {
		return synod.Errorf(status, code, "the response has status %d. If a step takes longer than a follower's forwarding_timeout_ms, "+
			"call jobs at the primary, or raise that limit", status)
	}
	return synod.Errorf(status, code, "the response has status %d", status)
}

// temporaryStatuses are those of an election, of overload and of conflicts.
var temporaryStatuses = []int{
	http.StatusTemporaryRedirect, http.StatusConflict, http.StatusTooManyRequests, http.StatusNotImplemented,
	http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout,
}

// isTemporary reports whether an error may be the service's and not the application's.
func isTemporary(err error) bool {
	wire, ok := errors.AsType[*synod.Error](err)
	if !ok {
		return !errors.Is(err, errProtocol)
	}
	return wire.Code == synod.CodeSessionConsistencyLost || slices.Contains(temporaryStatuses, wire.Status)
}
