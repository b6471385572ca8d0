package main

import (
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"synod/examples/four-eyes/verifiers/go/approval"
)

// annotationPrefix begins the name of each annotation that has an approval.
const annotationPrefix = "four-eyes/"

// approvalsMax limits the signatures that one object makes the webhook verify.
const approvalsMax = 32

// pinned matches an image with a digest. A tag can name other code tomorrow.
var pinned = regexp.MustCompile(`^[!-?A-~]+@sha256:[0-9a-f]{64}$`)

// controllers matches the controllers that make pods and workloads from admitted workloads.
var controllers = regexp.MustCompile(`^system:(kube-controller-manager|serviceaccount:kube-system:` +
	`(deployment|replicaset|replication|statefulset|daemon-set|job|cronjob)-controller)$`)

// gate decides which objects the cluster accepts.
type gate struct {
	system  string
	service func() (approval.Service, error)
	now     func() time.Time
	log     *slog.Logger
}

// admit returns the IDs of the approvals that allow a request. Any error refuses it.
func (g *gate) admit(req *request) (string, error) {
	path, ok := templatePaths[req.Kind.Group+"/"+req.Kind.Kind]
	if !ok || req.Operation != "CREATE" && req.Operation != "UPDATE" {
		return "", fmt.Errorf("the webhook cannot judge %s of %s: correct the rules of its configuration", req.Operation, req.Kind.Kind)
	}
	p, err := podOf(req.Object, path)
	if err != nil {
		return "", fmt.Errorf("the object is not a valid %s: %w", req.Kind.Kind, err)
	}
	needs := p.needs(req.Namespace)
	if req.Operation == "UPDATE" {
		// What runs already needs no new approval: labels, replicas and finalizers can change at any time.
		old, err := podOf(req.OldObject, path)
		if err != nil {
			return "", fmt.Errorf("the old object is not a valid %s: %w", req.Kind.Kind, err)
		}
		before := old.needs(req.Namespace)
		needs = slices.DeleteFunc(needs, func(n need) bool { return slices.Contains(before, n) })
	}
	if len(needs) == 0 {
		return "", nil
	}
	offers, err := g.offers(p.Metadata.Annotations)
	if err != nil {
		return "", err
	}
	var ids []string
	for _, n := range needs {
		id, err := g.meet(n, offers, controllers.MatchString(req.UserInfo.Username))
		if err != nil {
			return "", err
		}
		ids = append(ids, id)
	}
	return strings.Join(ids, ","), nil
}

// offer is an annotation with the statement that it proves, or with the reason why it proves none.
type offer struct {
	annotation string
	statement  *approval.Statement
	err        error
}

func (g *gate) offers(annotations map[string]string) ([]offer, error) {
	service, err := g.service()
	if err != nil {
		return nil, fmt.Errorf("the webhook cannot read the service's certificate: %w", err)
	}
	var all []offer
	for _, name := range slices.Sorted(maps.Keys(annotations)) {
		if !strings.HasPrefix(name, annotationPrefix) {
			continue
		}
		if len(all) == approvalsMax {
			return nil, fmt.Errorf("the pod has more than %d annotations that begin with %s: remove old ones", approvalsMax, annotationPrefix)
		}
		statement, err := service.Open([]byte(annotations[name]))
		all = append(all, offer{name, statement, err})
	}
	return all, nil
}

// meet returns the ID of an approval for n.
func (g *gate) meet(n need, offers []offer, byController bool) (string, error) {
	if !pinned.MatchString(n.image) {
		return "", fmt.Errorf("%s has the image %q: name it by its digest, as NAME@sha256:DIGEST", n.part, n.image)
	}
	var faults strings.Builder
	for _, o := range offers {
		err := o.err
		if err == nil {
			at := g.now()
			// A lost pod must come back after the window. Its workload was admitted within it.
			if byController && at.After(o.statement.NotBefore) {
				at = o.statement.NotBefore
			}
			if err = o.statement.Allows(g.system, n.change, at); err == nil {
				return o.statement.ID, nil
			}
		}
		fmt.Fprintf(&faults, "\n%s: %v", o.annotation, err)
	}
	return "", fmt.Errorf("%s needs an approval in an annotation %sNAME of its pod. Ask for this change to the system %s:\n%s%s",
		n.part, annotationPrefix, g.system, n.change, &faults)
}
