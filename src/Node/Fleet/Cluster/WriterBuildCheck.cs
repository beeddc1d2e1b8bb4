using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.Cluster;

/// <summary>Reports that the binary of a running writer has been removed. Thread-safe.</summary>
/// <param name="program">See <see cref="WriterBuild.RequiredProgram"/>.</param>
internal sealed class WriterBuildCheck(string? program, TimeProvider time)
{
    private volatile ComponentState? _missing;

    public IReadOnlyList<ComponentState> Check()
    {
        if (program is null || File.Exists(program))
        {
            _missing = null;
            return [];
        }

        var fault = FleetFaults.WriterBuildMissing.Create(program);
        return [_missing ??= ComponentState.Create("package", fault, time.GetUtcNow())];
    }
}
