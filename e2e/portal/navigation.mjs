// The way to a network's page: an entry of the side bar, and then a tab.

// tabs has the pages that their section does not open by itself. A ledger's first section is Entries.
const tabs = {
  Console: /^(Application|Entries)$/,
  Requests: /^(Application|Entries)$/,
  'Users and tokens': 'Members',
  Tables: 'Ledger',
  Logs: 'Monitoring',
  Incidents: 'Monitoring',
  Nodes: 'Monitoring',
  Recovery: 'Backups',
  Upgrades: 'Settings',
}

export const entryOf = (page, name) => page.getByRole('navigation', { name: 'Sections' }).getByRole('link', { name, exact: true })

export const tabOf = (page, name) => page.getByRole('navigation', { name: /^Pages of / }).getByRole('link', { name, exact: true })

// linkTo returns the link to a page. If that is a tab of another section, it opens the section first.
export async function linkTo(page, name, follow = link => link.click()) {
  if (!tabs[name]) return entryOf(page, name === 'Metrics' ? 'Monitoring' : name)
  const section = entryOf(page, tabs[name])
  if (!(await section.getAttribute('aria-current'))) await follow(section)
  return tabOf(page, name)
}

export async function goTo(page, name, follow = link => link.click()) {
  await follow(await linkTo(page, name, follow))
}
