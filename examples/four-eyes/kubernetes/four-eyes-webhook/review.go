package main

import (
	"encoding/json"
	"net/http"
)

// reviewMax is the limit for a request in bytes. It has two objects of at most 3 MiB each.
const reviewMax = 7 << 20

const reviewVersion, reviewKind = "admission.k8s.io/v1", "AdmissionReview"

// review has the fields of an AdmissionReview that the webhook uses.
type review struct {
	APIVersion string    `json:"apiVersion"`
	Kind       string    `json:"kind"`
	Request    *request  `json:"request,omitempty"`
	Response   *response `json:"response,omitempty"`
}

type request struct {
	UID       string
	Kind      struct{ Group, Kind string }
	Namespace string
	Name      string
	Operation string
	UserInfo  struct{ Username string }
	Object    json.RawMessage
	OldObject json.RawMessage
}

type response struct {
	UID     string  `json:"uid"`
	Allowed bool    `json:"allowed"`
	Status  *status `json:"status,omitempty"`
	// AuditAnnotations go into the cluster's audit log.
	AuditAnnotations map[string]string `json:"auditAnnotations,omitempty"`
}

type status struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
}

func (g *gate) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("POST /validate", g.validate)
	return mux
}

// validate responds to a review. With failurePolicy Fail, an HTTP error refuses the object too.
func (g *gate) validate(w http.ResponseWriter, r *http.Request) {
	var in review
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, reviewMax)).Decode(&in)
	if err != nil || in.APIVersion != reviewVersion || in.Kind != reviewKind || in.Request == nil {
		http.Error(w, "The body must be an AdmissionReview of admission.k8s.io/v1 with a request, of at most 7 MiB.", http.StatusBadRequest)
		return
	}
	req := in.Request
	out := &response{UID: req.UID}
	switch ids, err := g.admit(req); {
	case err != nil:
		out.Status = &status{http.StatusForbidden, err.Error()}
	case ids != "":
		out.Allowed, out.AuditAnnotations = true, map[string]string{"approvals": ids}
	default:
		out.Allowed = true
	}
	// The message stays out of the log: it can quote a container's arguments.
	g.log.InfoContext(r.Context(), "reviewed", "kind", req.Kind.Kind, "namespace", req.Namespace, "name", req.Name,
		"user", req.UserInfo.Username, "allowed", out.Allowed, "approvals", out.AuditAnnotations["approvals"])
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(review{APIVersion: reviewVersion, Kind: reviewKind, Response: out}) // nobody is left to tell
}
