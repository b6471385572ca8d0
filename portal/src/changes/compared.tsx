import type { ReactNode } from 'react'
import { Mark } from '../ui/ui'

// Compared frames a difference to something that this browser cannot verify.
export const Compared = ({ what, children }: { what: string; children: ReactNode }) => (
  <>
    <p className="muted">
      <Mark kind="reported" text={`the present ${what}, and so these differences`} /> Compared with what the managed
      service reports as the present {what}. A false report can hide differences: to be sure, read the whole texts.
    </p>
    {children}
  </>
)
