// Without a boundary, React empties the window when a part of the page throws, or its script cannot be loaded.
import { Component, type ReactNode } from 'react'
import { Button, Title, plain } from '../ui/ui'

interface Props {
  children: ReactNode
  path?: string // another page may well work, so a new path clears the failure
}

interface State {
  failure?: string
  path?: string
}

export class Boundary extends Component<Props, State> {
  override state: State = {}

  static getDerivedStateFromError = (error: unknown): State => ({ failure: String(error) })

  static getDerivedStateFromProps = ({ path }: Props, state: State) =>
    path === state.path ? null : { path, failure: undefined }

  override render() {
    const { failure } = this.state
    if (failure === undefined) return this.props.children
    // Browsers remember a script that has failed to load, so only a reload asks for it again.
    return (
      <div className="stack" role="alert">
        <Title>This page cannot be shown</Title>
        <p className="prose">
          The managed service may have restarted, or have a new release. Reload the page when it runs. Your keys stay in
          this browser.
        </p>
        <div className="row">
          <Button kind="primary" onPress={() => location.reload()}>
            Reload
          </Button>
        </div>
        <details>
          <summary>The error</summary>
          <p className="hash">{plain(failure)}</p>
        </details>
      </div>
    )
  }
}
