// recoveries.ts needs the mock nodes of a Go test, so it is not among the files of npm test.
export default { test: { include: ['src/trust/testdata/recoveries.ts'], testTimeout: 600_000 } }
