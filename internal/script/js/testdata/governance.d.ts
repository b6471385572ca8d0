/** Members that only the function `apply` of a constitution has. */
declare const ccf: {
  /** Compiles the modules of the JavaScript application. */
  refreshAppBytecodeCache(): void;
  /** Replaces the keys of a token issuer. */
  setJwtPublicSigningKeys(issuer: string, metadata: object, jwks: object): void;
  /** Removes the keys of a token issuer. */
  removeJwtPublicSigningKeys(issuer: string): void;
  readonly node: {
    /** Creates a new ledger secret. */
    triggerLedgerRekey(): void;
    /** Creates new recovery shares. */
    triggerRecoverySharesRefresh(): void;
    /** Ends the current ledger file at the next signature. */
    triggerLedgerChunk(): void;
    /** Creates a snapshot at the next signature. */
    triggerSnapshot(): void;
    /** Opens the service, or starts to recover its private data. Both arguments are certificates, PEM as bytes; previous is for recovered services. */
    transitionServiceToOpen(previous: ArrayBuffer | undefined, next: ArrayBuffer): void;
    /** Allows nodes to seal the service's keys on their disks, or forbids it. Not in CCF. */
    setSealedResume(allowed: boolean): void;
    /** Always true. Nodes before 0.7.0 lack this function, and would ignore a vote for a lasting root. Not in CCF. */
    supportsLastingRoot(): boolean;
    /** No effect: nodes seal ledger secrets whenever they change. */
    shuffleSealedShares(): void;
    /** No effect, except for a warning in the log: nodes do not use ACME. For constitutions of CCF 4 to 6. */
    triggerACMERefresh(): void;
  };
  readonly network: {
    /** Seqno of the latest ledger secret. */
    getLatestLedgerSecretSeqno(): number;
    /** Certificate of a node, signed by the service. */
    generateEndorsedCertificate(csr: string, validFrom: string, validityDays: number): string;
    /** New certificate of the service, with the same key. */
    generateNetworkCertificate(validFrom: string, validityDays: number): string;
  };
};
