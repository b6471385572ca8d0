export { Conflict, DbError, endpoint, Invalid, NewerRow, NotReady } from './errors'
// Only code that the build generates uses the names with underscores.
export { job, nameJobs as __nameJobs } from './job'
export { jobRoutes as __jobRoutes } from './routes'
export { noteCode as __noteCode, table } from './table'
