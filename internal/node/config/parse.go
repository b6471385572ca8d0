package config

import (
	"crypto/sha256"
	"encoding/hex"
	"net/url"

	"synod/internal/base/textfile"
)

// Parse reads the text of a configuration file. The error is an *Error with all faults of
// the text.
func Parse(text []byte, defaults ...Defaults) (*Config, error) {
	root, faults, err := decode(text)
	if err != nil {
		return nil, err
	}
	c, faults := read(root, faults, defaults...)
	for _, f := range c.Findings {
		if f.Kind == Refused {
			faults = append(faults, Fault{Path: f.Path, Message: f.Message})
		}
	}
	if len(faults) > 0 {
		return nil, &Error{Faults: faults}
	}
	c.Text, _ = textfile.Decode(text) // decode has read it so
	return c, nil
}

// read reads a configuration, and adds its faults to the given ones. Afterwards root has only
// keys with an effect.
func read(root *value, faults []Fault, defaults ...Defaults) (*Config, []Fault) {
	c := Default()
	for _, change := range defaults {
		change(c)
	}
	r := &reader{faults: faults}
	if f, ok := r.root(root); ok {
		translate(f)
		readConfig(f, c)
		dropKeys(f, idleKeys)
	}
	for _, remove := range r.tolerated {
		remove()
	}
	c.Findings = r.findings
	return c, append(r.faults, c.check(r.reported())...)
}

func readConfig(f *fields, c *Config) {
	if v, ok := f.object("network", required); ok {
		readNetwork(v, c)
	}
	if v, ok := f.object("command", required); ok {
		readCommand(v, &c.Command)
	}
	c.NodeCertificate.InitialValidityDays = min(c.NodeCertificate.InitialValidityDays, c.Command.Start.ServiceConfiguration.MaximumNodeValidityDays)
	if v, ok := f.object("node_certificate", optional); ok {
		n := &c.NodeCertificate
		v.str("subject_name", &n.SubjectName, optional)
		v.strs("subject_alt_names", &n.SubjectAltNames, optional)
		v.enum("curve_id", &n.CurveID, optional, "Secp384R1", "Secp256R1")
		v.integer("initial_validity_days", &n.InitialValidityDays, 1)
		v.close()
	}
	f.str("node_data_json_file", &c.NodeDataFile, nullable)
	f.str("service_data_json_file", &c.ServiceDataFile, nullable)
	if v, ok := f.object("attestation", optional); ok {
		readAttestation(v, &c.Attestation)
	}
	readStorage(f, c)
	if v, ok := f.object("logging", optional); ok {
		v.enum("host_level", &c.Logging.HostLevel, optional, "Trace", "Debug", "Info", "Fail", "Fatal")
		v.enum("format", &c.Logging.Format, optional, LogText, LogJSON)
		v.close()
	}
	readTimers(f, c)
	if v, ok := f.object("output_files", optional); ok {
		o := &c.OutputFiles
		v.str("node_certificate_file", &o.NodeCertificateFile, optional)
		v.str("pid_file", &o.PIDFile, optional)
		v.str("node_to_node_address_file", &o.NodeToNodeAddressFile, optional)
		v.str("rpc_addresses_file", &o.RPCAddressesFile, optional)
		v.str("sealed_ledger_secret_location", &o.SealedLedgerSecretLocation, optional)
		v.close()
	}
	f.str("node_client_interface", &c.NodeClientInterface, nullable)
	f.integer("worker_threads", &c.WorkerThreads, 0)
	if v, ok := f.object("memory", optional); ok {
		v.size("circuit_size", &c.Memory.CircuitSize)
		v.size("max_msg_size", &c.Memory.MaxMsgSize)
		v.size("max_fragment_size", &c.Memory.MaxFragmentSize)
		v.close()
	}
	f.boolean("ignore_first_sigterm", &c.IgnoreFirstSIGTERM)
	f.integer("node_to_node_message_limit", &c.NodeToNodeMessageLimit, 0)
	f.size("historical_cache_soft_limit", &c.HistoricalCacheSoftLimit)
	f.size("client_memory_limit", &c.ClientMemoryLimit)
	f.boolean("early_responses", &c.EarlyResponses)
	f.close()
}

// hardwareKey returns a key of attestation which shows that the file is for hardware, or "". CCF's tools write
// the names of SEV-SNP's files and one server on every platform, so those show nothing.
func hardwareKey(f *fields) string {
	if f.has("require_hardware") {
		return ""
	}
	for _, key := range []string{"snp_endorsements_servers", "tdx_collateral_servers", "tdx_collateral_file", "require_revocation_lists", "allow_virtual_nodes"} {
		v := f.v.fields[key]
		if v != nil && !v.empty() && !isDefaultServerOfCCF(v) {
			return key
		}
	}
	return ""
}

// isDefaultServerOfCCF reports whether a list has only the server of Azure's containers (CCF: tests/infra/e2e_args.py).
func isDefaultServerOfCCF(servers *value) bool {
	if len(servers.items) != 1 {
		return false
	}
	address := servers.items[0].fields["url"]
	return address != nil && address.text == "$Fabric_NodeIPOrFQDN:2377"
}

func readAttestation(f *fields, a *Attestation) {
	a.HardwareKey = hardwareKey(f)
	f.boolean("require_hardware", &a.RequireHardware)
	f.boolean("allow_virtual_nodes", &a.AllowVirtualNodes)
	f.str("snp_security_policy_file", &a.SecurityPolicyFile, nullable)
	f.str("snp_uvm_endorsements_file", &a.UVMEndorsementsFile, nullable)
	f.str("snp_endorsements_file", &a.EndorsementsFile, nullable)
	f.str("snp_endorsements_cache_directory", &a.EndorsementsCache, optional)
	f.boolean("require_revocation_lists", &a.RequireRevocationLists)
	f.objects("snp_endorsements_servers", optional, func(v *fields) {
		s := defaultEndorsementsServer()
		v.enum("type", &s.Type, optional, EndorsementsAzure, EndorsementsAMD, EndorsementsTHIM)
		s.URL = defaultEndorsementsURLs[s.Type]
		v.str("url", &s.URL, nullable)
		v.integer("max_retries_count", &s.RetriesMax, 0)
		v.close()
		a.EndorsementsServers = append(a.EndorsementsServers, s)
	})
	f.str("tdx_collateral_file", &a.TDXCollateralFile, nullable)
	f.objects("tdx_collateral_servers", optional, func(v *fields) {
		s := defaultCollateralServer()
		v.str("url", &s.URL, required)
		v.str("root_crl_url", &s.RootCRLURL, nullable)
		if u, err := url.Parse(s.RootCRLURL); s.RootCRLURL != "" && (err != nil || u.Scheme != "https" || u.Host == "") {
			v.fault("root_crl_url", "is not a URL that begins with https://")
		}
		v.enum("update", &s.Update, optional, CollateralStandard, CollateralEarly)
		v.integer("max_retries_count", &s.RetriesMax, 0)
		v.close()
		a.TDXCollateralServers = append(a.TDXCollateralServers, s)
	})
	f.str("launch_document_sha256", &a.LaunchDocumentSHA256, nullable)
	if digest, err := hex.DecodeString(a.LaunchDocumentSHA256); a.LaunchDocumentSHA256 != "" && (err != nil || len(digest) != sha256.Size) {
		f.fault("launch_document_sha256", "is not 64 hex digits")
	}
	f.close()
}

func readStorage(f *fields, c *Config) {
	if v, ok := f.object("ledger", optional); ok {
		v.str("directory", &c.Ledger.Directory, optional)
		v.strs("read_only_directories", &c.Ledger.ReadOnlyDirectories, optional)
		v.size("chunk_size", &c.Ledger.ChunkSize)
		v.size("max_transaction_size", &c.Ledger.TransactionSizeMax)
		v.boolean("fetch_missing_files", &c.Ledger.FetchMissingFiles)
		c.Ledger.WantsAllFiles = c.Ledger.FetchMissingFiles && v.has("fetch_missing_files")
		v.close()
	}
	if v, ok := f.object("snapshots", optional); ok {
		v.str("directory", &c.Snapshots.Directory, optional)
		v.integer("tx_count", &c.Snapshots.TxCount, 1)
		v.duration("time_interval", &c.Snapshots.TimeInterval, optional)
		v.integer("min_tx_count", &c.Snapshots.TxCountMin, 0)
		v.str("read_only_directory", &c.Snapshots.ReadOnlyDirectory, nullable)
		if b, ok := v.object("backup_fetch", optional); ok {
			fetch := &c.Snapshots.BackupFetch
			b.boolean("enabled", &fetch.Enabled)
			b.integer("max_attempts", &fetch.Tries, 1)
			b.duration("retry_interval", &fetch.Wait, optional)
			b.str("target_rpc_interface", &fetch.Interface, optional)
			b.size("max_size", &fetch.SizeMax)
			b.close()
		}
		v.close()
	}
	if v, ok := f.object("files_cleanup", optional); ok {
		v.integer("max_snapshots", &c.FilesCleanup.SnapshotsMax, 1)
		v.integer("max_committed_ledger_chunks", &c.FilesCleanup.ChunksMax, 0)
		v.duration("interval", &c.FilesCleanup.Interval, optional)
		v.close()
	}
}

func readTimers(f *fields, c *Config) {
	if v, ok := f.object("consensus", optional); ok {
		v.duration("message_timeout", &c.Consensus.MessageTimeout, optional)
		v.duration("election_timeout", &c.Consensus.ElectionTimeout, optional)
		v.integer("max_uncommitted_tx_count", &c.Consensus.UncommittedTxMax, 0)
		v.close()
	}
	if v, ok := f.object("ledger_signatures", optional); ok {
		v.integer("tx_count", &c.LedgerSignatures.TxCount, 1)
		v.duration("delay", &c.LedgerSignatures.Delay, optional)
		v.close()
	}
	if v, ok := f.object("jwt", optional); ok {
		v.duration("key_refresh_interval", &c.JWT.KeyRefreshInterval, optional)
		v.size("key_refresh_max_response_size", &c.JWT.ResponseSizeMax)
		v.close()
	}
	f.duration("pending_node_timeout", &c.PendingNodeTimeout, optional)
	f.duration("tick_interval", &c.TickInterval, optional)
	f.duration("slow_io_logging_threshold", &c.SlowIOThreshold, optional)
	f.duration("client_connection_timeout", &c.ClientConnectionTimeout, optional)
	f.duration("idle_connection_timeout", &c.IdleConnectionTimeout, nullable)
}
