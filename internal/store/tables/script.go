package tables

import "encoding/json"

// JSRuntimeOptions is the row of JSRuntime (CCF: include/ccf/service/tables/jsengine.h).
// Sizes are in bytes. Decoding a row sets missing options to their defaults; see
// DefaultJSRuntimeOptions.
type JSRuntimeOptions struct {
	LogExceptionDetails    bool   `json:"log_exception_details"`   // write uncaught exceptions to the node's log
	MaxCachedInterpreters  uint64 `json:"max_cached_interpreters"` // keys whose interpreters are kept for reuse; each key keeps as many as ran at once
	MaxExecutionTimeMS     uint64 `json:"max_execution_time_ms"`
	MaxHeapBytes           uint64 `json:"max_heap_bytes"`
	MaxStackBytes          uint64 `json:"max_stack_bytes"`
	ReturnExceptionDetails bool   `json:"return_exception_details"` // show uncaught exceptions to clients
}

// DefaultJSRuntimeOptions returns the options of a service without a row.
func DefaultJSRuntimeOptions() JSRuntimeOptions {
	return JSRuntimeOptions{
		MaxCachedInterpreters: 10,
		MaxExecutionTimeMS:    5000,
		MaxHeapBytes:          100 << 20,
		MaxStackBytes:         1 << 20,
	}
}

// UnmarshalJSON reads any subset of the options; the others get their
// defaults.
func (o *JSRuntimeOptions) UnmarshalJSON(b []byte) error {
	type plain JSRuntimeOptions
	p := plain(DefaultJSRuntimeOptions())
	if err := unmarshalExact(b, &p); err != nil {
		return err
	}
	*o = JSRuntimeOptions(p)
	return nil
}

// EndpointProperties is one row of Endpoints (CCF: include/ccf/endpoint.h). If Mode is
// absent, it is readwrite. If RedirectionStrategy is absent, it is to_primary.
type EndpointProperties struct {
	AuthnPolicies       []json.RawMessage `json:"authn_policies"`      // names, or `{"all_of":[...]}`
	ForwardingRequired  string            `json:"forwarding_required"` // always (if absent), sometimes or never
	InterpreterReuse    *InterpreterReuse `json:"interpreter_reuse,omitempty"`
	JSFunction          string            `json:"js_function,omitempty"`
	JSModule            string            `json:"js_module,omitempty"`
	Mode                string            `json:"mode,omitempty"`    // readwrite (if absent), readonly or historical
	OpenAPI             json.RawMessage   `json:"openapi,omitempty"` // OpenAPI operation
	OpenAPIHidden       bool              `json:"openapi_hidden,omitempty"`
	RedirectionStrategy string            `json:"redirection_strategy,omitempty"` // none, to_primary (if absent) or to_backup
}

// UnmarshalJSON reads the fields with their exact names, as the constitution has checked
// them. It ignores a field "Authn_policies" next to "authn_policies".
func (e *EndpointProperties) UnmarshalJSON(b []byte) error {
	type plain EndpointProperties
	return unmarshalExact(b, (*plain)(e))
}

// InterpreterReuse lets requests with the same key share global state.
type InterpreterReuse struct {
	Key string `json:"key"`
}

// JWTIssuer is one row of JWTIssuers
// (CCF: include/ccf/service/tables/jwt.h).
type JWTIssuer struct {
	// only Synod: a token must name one of these in aud. nil leaves that check to the application, as in CCF.
	Audiences Audiences `json:"audiences,omitzero"`

	AutoRefresh      bool   `json:"auto_refresh,omitempty"`        // nodes fetch the keys regularly
	CACertBundleName string `json:"ca_cert_bundle_name,omitempty"` // CA certificates that the fetch trusts
}

// UnmarshalJSON reads the fields with their exact names, as the constitution has checked
// them.
func (i *JWTIssuer) UnmarshalJSON(b []byte) error {
	type plain JWTIssuer
	return unmarshalExact(b, (*plain)(i))
}

// JWTKey is one element of a row of JWTSigningKeys.
type JWTKey struct {
	// only Synod: the algorithm that an RSA key verifies besides RS256, or "any"
	Alg        string `json:"alg,omitempty"`
	Constraint string `json:"constraint,omitempty"` // issuer that tokens with this key must name
	Issuer     string `json:"issuer"`
	PublicKey  Bytes  `json:"public_key"` // DER SPKI
}

// AnyAlg is the JWTKey.Alg of an RSA key for which its issuer has published no algorithm.
const AnyAlg = "any"

// JWTCert is one element of a row of JWTSigningCerts.
type JWTCert struct {
	Cert       Bytes  `json:"cert"` // DER
	Constraint string `json:"constraint,omitempty"`
	Issuer     string `json:"issuer"`
}
