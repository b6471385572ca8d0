import { defineConfig } from 'vite'
import react from '@vitejs/plugin-react'

export default defineConfig({
  base: '/portal/',
  plugins: [react()],
  worker: { format: 'es' },
  build: {
    target: 'es2022',
    modulePreload: { polyfill: false }, // would be an inline script, which the content security policy refuses
    assetsInlineLimit: 0,
    reportCompressedSize: false,
    chunkSizeWarningLimit: 2000,
  },
  test: {
    include: ['src/**/*.test.ts'],
    environment: 'node',
    testTimeout: 60_000,
    // Each test file would otherwise load the thousands of files of these packages, which takes longer than the tests.
    deps: { optimizer: { ssr: { enabled: true, include: ['lucide-react', 'react-aria-components'], exclude: ['react', 'react-dom'] } } },
  },
} as Parameters<typeof defineConfig>[0])
