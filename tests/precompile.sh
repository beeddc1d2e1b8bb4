#!/usr/bin/env bash
# Copies an ordinary build, and compiles the assemblies that a writer loads to ReadyToRun code, as in its package.
#   tests/precompile.sh BUILD OUTPUT
# Unlike deploy/package/publish.sh --portable, it does not compile the source again, and skips rarely used libraries.
set -euo pipefail
build=${1:?usage: tests/precompile.sh BUILD OUTPUT}
output=${2:?usage: tests/precompile.sh BUILD OUTPUT}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The SDK chooses and downloads the compiler for a project that asks for ReadyToRun.
cp "$(dirname "$0")/../global.json" "$work"
cat > "$work/compiler.csproj" << 'END'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <TargetFramework>net10.0</TargetFramework>
    <RuntimeIdentifier>$(NETCoreSdkPortableRuntimeIdentifier)</RuntimeIdentifier>
    <PublishReadyToRun>true</PublishReadyToRun>
    <NuGetAudit>false</NuGetAudit>
  </PropertyGroup>
  <Target Name="Locate" DependsOnTargets="ResolveFrameworkReferences">
    <WriteLinesToFile File="package" Lines="@(ResolvedCrossgen2Pack->'%(PackageDirectory)')" />
  </Target>
</Project>
END
(cd "$work" && dotnet msbuild -restore -t:Locate -v:q -nologo)
compiler=$(cat "$work/package")/tools/crossgen2

references=(-r "$build/*.dll")
for framework in Microsoft.NETCore.App Microsoft.AspNetCore.App; do
  references+=(-r "$(dotnet --list-runtimes | sed -n "s/^$framework \(10\.[^ ]*\) \[\(.*\)\]$/\2\/\1/p" | tail -n 1)/*.dll")
done

cp -r "$build" "$output"
for assembly in "$build"/{weir,Weir.*,Akka*,DotNetty.*,Google.Protobuf,Grpc.*,linq2db,Microsoft.Data.Sqlite,System.CommandLine}.dll; do
  "$compiler" "${references[@]}" -O -o "$output/${assembly##*/}" "$assembly"
done
