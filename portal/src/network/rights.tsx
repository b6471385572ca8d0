// What the user may not do, with the server's reason.
import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { Link, useRoute } from 'wouter'
import * as api from '../api/portal'
import { Button } from '../ui/ui'

// useRefused returns the rights that the user lacks on the network of this page, which has read them.
export function useRefused(): api.Refused {
  const name = useRoute('/networks/:name/*?')[1]?.name ?? ''
  const q = useQuery({ queryKey: ['network', name.toLowerCase()], queryFn: () => api.network(name), enabled: false })
  return q.data?.refused ?? {}
}

// CreateLink leads to a form, or says why the user could not send it.
export function CreateLink({ href, why, children }: { href: string; why?: string; children: ReactNode }) {
  if (why) return <Button why={why}>{children}</Button>
  return (
    <Link data-create className="button primary" href={href}>
      {children}
    </Link>
  )
}
