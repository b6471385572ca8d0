// This replaces @vitest/spy, which needs WeakRef to load. The engine hides WeakRef, and tests have no mocks.
export const isMockFunction = (): boolean => false
