# See "Dependency updates" in docs/contributing/releases.md.
version: 2
updates:
  - package-ecosystem: nuget
    directory: /
    schedule:
      interval: weekly
    groups: # one pull request, because the Akka and gRPC packages must be updated together
      nuget:
        update-types: [minor, patch]
    ignore:
      # A source generator cannot use a newer compiler than that of the oldest supported SDK.
      - dependency-name: Microsoft.CodeAnalysis.CSharp
  - package-ecosystem: npm
    directories:
      - /tests/lint
      - /tests/EndToEnd.Tests/Faro/WebSdk
      - /tests/EndToEnd.Tests/Otlp/JavaScript
    schedule:
      interval: monthly
    groups:
      npm:
        patterns: ["*"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
