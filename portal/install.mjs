import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const here = dirname(fileURLToPath(import.meta.url))

// versions returns the packages that a lock file names, without those for other machines.
function versions(file) {
  try {
    const { packages } = JSON.parse(readFileSync(join(here, file), 'utf8'))
    return Object.entries(packages).filter(([at, p]) => at && !p.optional).map(([at, p]) => `${at} ${p.version} ${p.integrity}`).sort().join('\n')
  } catch {
    return ''
  }
}

// install installs the packages that the lock files pin, if they are not there yet. The portal compiles the source of
// the TypeScript client, so it needs that client's packages too, but not its build, which a script would start.
export function install() {
  for (const [dir, ...flags] of [['.'], ['../clients/typescript', '--ignore-scripts']]) {
    if (versions(`${dir}/package-lock.json`) === versions(`${dir}/node_modules/.package-lock.json`)) continue
    execFileSync('npm', ['--prefix', join(here, dir), 'ci', ...flags], { stdio: 'inherit' })
  }
}
