// Loading ends with the snapshot, or else with the first request. Later routers are not noted, because a reused
// interpreter would keep them for ever.
export const phase = { isLoading: true }
