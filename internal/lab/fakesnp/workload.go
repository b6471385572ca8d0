package fakesnp

import (
	"encoding/binary"
	"encoding/pem"
	"net/http"
	"strings"

	"synod/internal/crypto/attest/simulated"
)

// KeyServer responds as AMD's server does for a Milan. It has one chip's certificate, whichever is asked for.
func KeyServer(chip *simulated.Chip) http.Handler {
	own, issuers := pem.Decode(chip.Endorsements())
	mux := http.NewServeMux()
	mux.HandleFunc("GET /vcek/v1/Milan/{chip}", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(own.Bytes) })
	mux.HandleFunc("GET /vcek/v1/Milan/cert_chain", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(issuers) })
	return mux
}

// ByteValues returns bytes in the form in which Rust writes them to JSON.
func ByteValues(b []byte) []int {
	values := make([]int, len(b))
	for i := range b {
		values[i] = int(b[i])
	}
	return values
}

// ReportFields returns the report of a simulated Milan, as a client of Confidential Containers sends it.
func ReportFields(r []byte) map[string]any {
	type object = map[string]any
	tcb := object{"bootloader": r[0x38], "tee": r[0x39], "snp": r[0x3e], "microcode": r[0x3f]}
	fields := object{
		"version": r[0], "policy": binary.LittleEndian.Uint64(r[8:]), "sig_algo": r[0x34], "cpuid_fam_id": r[0x188], "cpuid_mod_id": r[0x189], "cpuid_step": r[0x18a],
		"report_data": ByteValues(r[0x50:0x90]), "measurement": ByteValues(r[0x90:0xc0]), "host_data": ByteValues(r[0xc0:0xe0]), "chip_id": ByteValues(r[0x1a0:0x1e0]),
		"current_tcb": tcb, "reported_tcb": tcb, "committed_tcb": tcb, "launch_tcb": tcb, "current": object{}, "committed": object{},
		"signature": object{"r": ByteValues(r[0x2a0:0x2e8]), "s": ByteValues(r[0x2e8:0x330])},
	}
	for name := range strings.FieldsSeq("family_id image_id id_key_digest author_key_digest report_id report_id_ma") {
		fields[name] = []int{}
	}
	return fields
}
