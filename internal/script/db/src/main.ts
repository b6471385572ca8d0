// Only code that the build or a tool generates uses the names with underscores.
export { atomic, requireAtomic as __requireAtomic } from './atomic'
export { describe as __describe } from './describe'
export { endpoint } from './endpoint'
export { Conflict, DbError, Invalid, NewerRow, NotReady, StaleCursor } from './errors'
export { job, nameJobs as __nameJobs } from './job'
export { jobRoutes as __jobRoutes } from './routes'
export { noteCode as __noteCode, noteModule as __noteModule, table } from './table'
