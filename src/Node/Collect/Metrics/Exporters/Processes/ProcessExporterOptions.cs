using Weir.Node.Collect.Discovery;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Expressions.Templates;

namespace Weir.Node.Collect.Metrics.Exporters.Processes;

/// <summary><c>prometheus.exporter.process</c> exposes metrics of groups of processes with the names that
/// process-exporter uses.</summary>
[Component("prometheus.exporter.process", Exports = typeof(DiscoveredTargets))]
public sealed record ProcessExporterOptions
{
    /// <summary>Which processes belong to which group. The first block that matches wins. Without a block, no
    /// process is counted.</summary>
    [Block("matcher")]
    public IReadOnlyList<ProcessMatcherOptions> Matchers { get; init; } = [];

    /// <summary>Path of the host's <c>/proc</c>.</summary>
    [Argument("procfs_path")]
    public string ProcPath { get; init; } = "/proc";

    /// <summary>Whether children that no block matches belong to the group of their parent.</summary>
    [Argument("track_children")]
    public bool TrackChildren { get; init; } = true;

    /// <summary>Adds metrics by thread name.</summary>
    [Argument("track_threads")]
    public bool TrackThreads { get; init; } = true;

    /// <summary>Adds the proportional set size (PSS), in which shared memory is divided among the processes that use
    /// it. This requires reading the memory map of each process.</summary>
    [Argument("gather_smaps")]
    public bool GatherSmaps { get; init; } = true;

    /// <summary>Whether processes that no block matched are checked again at each scrape, because they
    /// may have a new name.</summary>
    [Argument("recheck_on_scrape")]
    public bool RecheckOnScrape { get; init; }

    /// <summary>Removes groups without a process. Otherwise they are still reported, with gauges of zero and counters
    /// that keep their last values.</summary>
    [Argument("remove_empty_groups")]
    public bool RemoveEmptyGroups { get; init; }
}

/// <summary><c>matcher</c> selects processes. A process has to match each list that is given.</summary>
public sealed record ProcessMatcherOptions : IValidated
{
    /// <summary>Name of the group: a template with <c>.ExeBase</c>, <c>.ExeFull</c>, <c>.Comm</c>, <c>.Username</c>,
    /// <c>.PID</c>, <c>.StartTime</c>, <c>.Cgroups</c> and <c>.Matches</c>.</summary>
    [Argument("name")]
    public string Name { get; init; } = "{{.ExeBase}}";

    /// <summary>Names of processes, as in <c>/proc/PID/comm</c>: at most 15 characters.</summary>
    [Argument("comm")]
    public IReadOnlyList<string>? Comm { get; init; }

    /// <summary>Programs, compared with the first word of the command line. Without a slash, only the
    /// file name is compared.</summary>
    [Argument("exe")]
    public IReadOnlyList<string>? Exe { get; init; }

    /// <summary>Regular expressions that all have to match the command line. The template in <c>name</c> can use their
    /// named capture groups through <c>.Matches</c>.</summary>
    [Argument("cmdline")]
    public IReadOnlyList<string>? CommandLine { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Comm is null && Exe is null && CommandLine is null)
        {
            problems.AddToBlock(
                "matches nothing", "set comm, exe or cmdline; cmdline = [\".+\"] matches all processes");
        }

        if (!GoTemplate.TryCompile(Name, out _, out var error)) problems.Add("name", error);
        foreach (var pattern in CommandLine ?? [])
            if (!GoRegex.TryCompile(pattern, out _, out error)) problems.Add("cmdline", $"\"{pattern}\": {error}");
    }
}
