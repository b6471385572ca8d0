// The calendar repeats after 400 years, which are this many milliseconds.
export const cycle = 146097 * 24 * 3600 * 1000

// isTimeValue reports whether a Date can have these milliseconds.
export const isTimeValue = (time: number): boolean => Math.abs(time) <= 8.64e15
