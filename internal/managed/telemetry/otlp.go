package telemetry

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	logspb "go.opentelemetry.io/proto/otlp/logs/v1"
	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"synod/internal/base/printable"
	"synod/internal/base/textfile"
	"synod/internal/store/keyfile"
)

const (
	// exportTimeout bounds one request to the receiver.
	exportTimeout = 10 * time.Second
	// receiverTextMax bounds the part of a receiver's message that is shown, in bytes.
	receiverTextMax = 200
	// receiverResponseMax bounds the part of a response that is read, in bytes.
	receiverResponseMax = 64 << 10
	// retryAfterMax bounds the delay that a receiver can request.
	retryAfterMax = time.Hour
)

// otlpClient sends log records by OTLP over HTTP, in binary
// (https://opentelemetry.io/docs/specs/otlp/#otlphttp).
type otlpClient struct {
	url     string
	headers map[string]string
	gzip    bool
	client  *http.Client
}

// newOTLPClient makes a client for an endpoint. OpenTelemetry's environment variables set the
// certificates and the compression; the configuration file has no keys for them.
func newOTLPClient(endpoint string, headers map[string]string) (*otlpClient, error) {
	u, err := url.Parse(endpoint)
	if err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" {
		return nil, errors.New("invalid endpoint: use an address such as https://collector.example:4318/v1/logs") // the endpoint may contain a secret
	}
	r := &otlpClient{url: endpoint, headers: headers}
	compression, _ := fromEnvironment("COMPRESSION")
	r.gzip = compression == "gzip"
	transport := http.DefaultTransport.(*http.Transport).Clone() //nolint:forcetypeassert // the standard library's own
	if transport.TLSClientConfig, err = tlsFromEnvironment(); err != nil {
		return nil, err
	}
	r.client = &http.Client{Transport: transport, Timeout: exportTimeout, CheckRedirect: func(to *http.Request, before []*http.Request) error {
		// Only this receiver may get the lines and headers. A redirect to a GET would lose the
		// lines.
		from := before[0].URL
		if len(before) > 3 || to.Method != http.MethodPost || to.URL.Hostname() != from.Hostname() || from.Scheme == "https" && to.URL.Scheme != "https" {
			return http.ErrUseLastResponse
		}
		return nil
	}}
	return r, nil
}

// fromEnvironment returns the value and name of the variable for logs, or else of the general one.
func fromEnvironment(name string) (value, variable string) {
	for _, variable := range []string{"OTEL_EXPORTER_OTLP_LOGS_" + name, "OTEL_EXPORTER_OTLP_" + name} {
		if value := strings.TrimSpace(os.Getenv(variable)); value != "" {
			return value, variable
		}
	}
	return "", ""
}

func tlsFromEnvironment() (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	if name, variable := fromEnvironment("CERTIFICATE"); name != "" {
		text, err := textfile.ReadPEM(name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", variable, err)
		}
		c.RootCAs = x509.NewCertPool()
		if !c.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s: %s contains no PEM certificate", variable, name)
		}
	}
	if name, variable := fromEnvironment("CLIENT_CERTIFICATE"); name != "" {
		key, _ := fromEnvironment("CLIENT_KEY")
		certPEM, keyPEM, err := keyfile.ReadPair(name, key)
		if err != nil {
			return nil, fmt.Errorf("%s and its key: %w", variable, err)
		}
		pair, err := tls.X509KeyPair(certPEM, keyPEM)
		if err != nil {
			return nil, fmt.Errorf("%s and its key: %w", variable, err)
		}
		c.Certificates = []tls.Certificate{pair}
	}
	return c, nil
}

// outcome is the result of a request.
type outcome struct {
	verdict    verdict
	rejected   int           // number of records that the receiver rejected
	reason     string        // why records were not accepted, for people
	retryAfter time.Duration // delay that the receiver requests; 0 if it requests none
}

type verdict int

const (
	taken   verdict = iota // accepted, except the rejected records
	again                  // retry the same request later
	smaller                // too large for the receiver: send fewer lines
	refused                // do not send the same request again
)

// post sends a request, and returns what to do next according to the protocol.
func (r *otlpClient) post(ctx context.Context, body []byte) outcome {
	if r.gzip {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		if _, err := w.Write(body); err != nil {
			panic(err) // into memory
		}
		if err := w.Close(); err != nil {
			panic(err)
		}
		body = b.Bytes()
	}
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, r.url, bytes.NewReader(body))
	if err != nil {
		return outcome{verdict: again, reason: "invalid endpoint"}
	}
	q.Header.Set("User-Agent", "synod")
	for name, value := range r.headers {
		q.Header.Set(name, value)
	}
	q.Header.Set("Content-Type", "application/x-protobuf")
	if r.gzip {
		q.Header.Set("Content-Encoding", "gzip")
	}
	a, err := r.client.Do(q)
	if err != nil {
		if at, ok := errors.AsType[*url.Error](err); ok {
			err = at.Err // without the address, which may contain a secret
		}
		return outcome{verdict: again, reason: err.Error()}
	}
	defer a.Body.Close()
	text, err := io.ReadAll(io.LimitReader(a.Body, receiverResponseMax))
	o := outcome{reason: "the receiver responded " + strconv.Itoa(a.StatusCode) + " " + http.StatusText(a.StatusCode), retryAfter: retryAfter(a.Header.Get("Retry-After"), time.Now())}
	switch {
	case a.StatusCode >= 200 && a.StatusCode < 300:
		o = outcome{}
		kind, _, _ := mime.ParseMediaType(a.Header.Get("Content-Type"))
		if err == nil && kind == "application/x-protobuf" {
			o.rejected, o.reason = partialSuccess(text)
		}
	case a.StatusCode == http.StatusTooManyRequests, a.StatusCode == http.StatusBadGateway, a.StatusCode == http.StatusServiceUnavailable, a.StatusCode == http.StatusGatewayTimeout:
		o.verdict = again
	case a.StatusCode == http.StatusUnauthorized, a.StatusCode == http.StatusForbidden:
		o.verdict = again // OTLP would drop them, but the fault is in the credentials, and not in the lines
		o.reason += ": check the credentials in logs.otlp.headers"
	case a.StatusCode < 400:
		o.verdict = again // a redirect that was not followed: the receiver has not got the lines
		o.reason += ": set logs.otlp.endpoint to its new address"
	case a.StatusCode == http.StatusRequestEntityTooLarge:
		o.verdict = smaller
	default:
		o.verdict = refused
	}
	return o
}

// retryAfter parses the header Retry-After: a number of seconds, or a time.
func retryAfter(text string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(text, 10, 32); err == nil {
		return min(time.Duration(seconds)*time.Second, retryAfterMax)
	}
	if at, err := http.ParseTime(text); err == nil {
		return min(max(at.Sub(now), 0), retryAfterMax)
	}
	return 0
}

// partialSuccess returns how many records an ExportLogsServiceResponse rejects, and why. It decodes
// the message itself, because the package with its type imports gRPC.
func partialSuccess(response []byte) (rejected int, reason string) {
	eachField(response, func(number protowire.Number, _ uint64, partial []byte) {
		if number != 1 {
			return
		}
		eachField(partial, func(number protowire.Number, value uint64, text []byte) {
			switch number {
			case 1:
				rejected = int(min(value, 1<<31)) //nolint:gosec // it fits
			case 2:
				reason = printable.LogLine(strings.ToValidUTF8(string(text[:min(len(text), receiverTextMax)]), ""))
			}
		})
	})
	return rejected, reason
}

// eachField calls f for each integer and text field of a message. It stops at invalid bytes.
func eachField(message []byte, f func(protowire.Number, uint64, []byte)) {
	for len(message) > 0 {
		number, kind, n := protowire.ConsumeTag(message)
		if n < 0 {
			return
		}
		message = message[n:]
		if n = protowire.ConsumeFieldValue(number, kind, message); n < 0 {
			return
		}
		switch kind {
		case protowire.VarintType:
			value, _ := protowire.ConsumeVarint(message)
			f(number, value, nil)
		case protowire.BytesType:
			text, _ := protowire.ConsumeBytes(message)
			f(number, 0, text)
		}
		message = message[n:]
	}
}

// severities maps a node's log levels to those of OpenTelemetry.
var severities = map[string]logspb.SeverityNumber{
	"trace": logspb.SeverityNumber_SEVERITY_NUMBER_TRACE, "debug": logspb.SeverityNumber_SEVERITY_NUMBER_DEBUG,
	"info": logspb.SeverityNumber_SEVERITY_NUMBER_INFO, "fail": logspb.SeverityNumber_SEVERITY_NUMBER_ERROR, "fatal": logspb.SeverityNumber_SEVERITY_NUMBER_FATAL,
}

// encodeRequest returns the body of a request with a network's lines. It replaces bytes that are
// not UTF-8, because protocol buffers cannot encode them.
func encodeRequest(network string, lines []Line, now time.Time) ([]byte, error) {
	records := make([]*logspb.LogRecord, len(lines))
	for i, l := range lines {
		r := &logspb.LogRecord{
			ObservedTimeUnixNano: nanoseconds(now), TimeUnixNano: nanoseconds(l.Time),
			SeverityNumber: severities[l.Level], SeverityText: l.Level, Body: text(l.Text),
			Attributes: []*commonpb.KeyValue{
				{Key: "synod.network", Value: text(network)},
				{Key: "synod.node", Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_IntValue{IntValue: int64(l.Node)}}},
			},
		}
		if l.Tag != "" {
			r.Attributes = append(r.Attributes, &commonpb.KeyValue{Key: "synod.tag", Value: text(l.Tag)})
		}
		if l.Source != "" {
			r.Attributes = append(r.Attributes, &commonpb.KeyValue{Key: "code.filepath", Value: text(l.Source)})
		}
		records[i] = r
	}
	return proto.Marshal(&logspb.LogsData{ResourceLogs: []*logspb.ResourceLogs{{
		Resource:  &resourcepb.Resource{Attributes: []*commonpb.KeyValue{{Key: "service.name", Value: text("synod")}}},
		ScopeLogs: []*logspb.ScopeLogs{{Scope: &commonpb.InstrumentationScope{Name: "synod/node"}, LogRecords: records}},
	}}})
}

func text(s string) *commonpb.AnyValue {
	return &commonpb.AnyValue{Value: &commonpb.AnyValue_StringValue{StringValue: strings.ToValidUTF8(s, "\uFFFD")}}
}

// nanoseconds returns t in nanoseconds since 1970, or 0 for an unknown time.
func nanoseconds(t time.Time) uint64 {
	if t.IsZero() {
		return 0
	}
	return uint64(max(t.UnixNano(), 0)) //nolint:gosec // not negative
}
