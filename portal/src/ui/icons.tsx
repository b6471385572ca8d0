// The icons of the portal, each named by what it stands for. Only these are in the build.
import {
  Activity,
  Archive,
  ArrowDown,
  ArrowUp,
  Bell,
  BookOpen,
  BookText,
  ChartLine,
  Check,
  ChevronsUpDown,
  CircleArrowRight,
  CircleArrowUp,
  CircleCheck,
  CircleMinus,
  CircleQuestionMark,
  CircleX,
  Copy,
  FileCheck,
  Gauge,
  Globe,
  History,
  Inbox,
  Info,
  KeyRound,
  LifeBuoy,
  List,
  LoaderCircle,
  Lock,
  LogOut,
  Menu,
  MessageSquareText,
  Minus,
  Plus,
  ScrollText,
  Search,
  Server,
  Settings,
  ShieldCheck,
  Siren,
  SlidersHorizontal,
  SquareTerminal,
  Table2,
  TriangleAlert,
  UserRound,
  Users,
  Vote,
  Waypoints,
  AppWindow,
  X,
  type LucideIcon,
} from 'lucide-react'

const all = {
  // states
  healthy: CircleCheck,
  working: LoaderCircle,
  attention: TriangleAlert,
  failed: CircleX,
  stopped: CircleMinus,
  unknown: CircleQuestionMark,
  info: Info,
  todo: CircleArrowRight,
  // sources of facts
  verified: Check,
  reported: MessageSquareText,
  unverifiable: Minus,
  // places
  networks: Waypoints,
  overview: Gauge,
  app: AppWindow,
  entries: FileCheck,
  console: SquareTerminal,
  requests: List,
  metrics: ChartLine,
  logs: ScrollText,
  proposals: Vote,
  members: Users,
  access: KeyRound,
  tables: Table2,
  ledger: BookText,
  backups: Archive,
  nodes: Server,
  incidents: Siren,
  upgrades: CircleArrowUp,
  recovery: LifeBuoy,
  settings: Settings,
  preferences: SlidersHorizontal,
  people: UserRound,
  alerts: Bell,
  activity: History,
  verify: ShieldCheck,
  keys: KeyRound,
  docs: BookOpen,
  public: Globe,
  // actions
  copy: Copy,
  done: Check,
  search: Search,
  switch: ChevronsUpDown,
  up: ArrowUp,
  down: ArrowDown,
  menu: Menu,
  close: X,
  add: Plus,
  signOut: LogOut,
  empty: Inbox,
  forbidden: Lock,
  traffic: Activity,
} satisfies Record<string, LucideIcon>

export type IconName = keyof typeof all

// Icon is decoration: a word beside it, or the label of its button, says the same.
export function Icon({ name, className }: { name: IconName; className?: string }) {
  const Shape = all[name]
  return <Shape className={`icon ${className ?? ''}`} aria-hidden="true" strokeWidth={1.75} />
}

// Logo is Synod's mark: three nodes that agree.
export function Logo() {
  return (
    <svg viewBox="0 0 20 20" aria-hidden="true" fill="currentColor">
      <path d="M10 4.5 4.2 14.5h11.6z" fill="none" stroke="currentColor" strokeWidth="1.5" opacity=".45" />
      <circle cx="10" cy="4.5" r="3" />
      <circle cx="4.2" cy="14.8" r="3" />
      <circle cx="15.8" cy="14.8" r="3" />
    </svg>
  )
}
