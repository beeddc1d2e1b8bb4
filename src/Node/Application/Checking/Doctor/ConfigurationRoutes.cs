using Weir.Node.Application.Checking.Trials;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Formatting;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Application.Checking.Doctor;

/// <param name="InForce">The running text, with credentials masked. Null if the file is new.</param>
/// <param name="OnDisk">The text on disk, with credentials masked. Null if the file was removed.</param>
/// <param name="IsChanged">Whether the two texts differ. If they look the same after masking, a credential
/// differs.</param>
internal sealed record ConfigurationFile(string Name, string? InForce, string? OnDisk, bool IsChanged);

/// <summary>Compares the running configuration with the files on disk.</summary>
/// <param name="File">The path of the configuration, as the user gave it.</param>
/// <param name="IsValid">Whether a reload would accept the files on disk.</param>
/// <param name="Findings">The errors and warnings that <c>weir validate</c> finds in the files on disk.</param>
internal sealed record ConfigurationAnswer(
    string File, DateTimeOffset InForceSince, bool IsValid, IReadOnlyList<ConfigurationFile> Files,
    IReadOnlyList<FindingAnswer> Findings, IReadOnlyList<Problem>? Notes = null)
{
    /// <summary>Notes about the configuration. They need no action, so <c>weir status</c> omits them.</summary>
    public IReadOnlyList<Problem> Notes { get; } = Notes ?? [];

    /// <summary>The routes that are in force, as sentences.</summary>
    public IReadOnlyList<string> Routes { get => field ?? []; init; }
}

/// <summary>Serves <c>/api/v1/configuration</c> for this node. The files on disk are read and checked anew for each
/// request that compares them.</summary>
/// <param name="path">Null if the node runs the built-in configuration, or is a managed host that runs a
/// revision.</param>
/// <param name="reader">Creates a reader that reports all mistakes, including those that do not prevent
/// loading.</param>
internal sealed class ConfigurationRoutes(ConfigurationState state, string? path, Func<ConfigurationReader> reader)
    : IAdminRoutes
{
    /// <summary>Names a configuration that has no path.</summary>
    public string Name { get; init; } = BuiltInConfiguration.Name;

    /// <summary>The fallback for temporary files. If it is null, checks need the system's temporary folder.</summary>
    public ScratchFolder? Scratch { get; init; }

    public Fault? HostNameNote { get; init; }

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/configuration", AnswerAsync)
        .Describe(static () => new(
            "getConfiguration", "Get this node's configuration and its findings", typeof(ConfigurationAnswer),
            ApiParameter.Flag("built_in", "Return only the text of the built-in configuration, if it runs."))
        {
            OtherResponse = typeof(BuiltInAnswer),
        });

    private async Task AnswerAsync(HttpContext context)
    {
        if (state.InForce is not { } inForce)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status503ServiceUnavailable,
                "no configuration is loaded yet: try again in a moment");
            return;
        }

        if (context.Request.Query["built_in"] == "true")
        {
            await AdminServer.JsonAsync(context, new BuiltInAnswer(Shown(inForce.Export)));
            return;
        }

        var onDisk = path is null ? inForce
            : await ComponentTrial.RunAsync(reader().ReadPath(path), Scratch, context.RequestAborted);
        await AdminServer.JsonAsync(context, new ConfigurationAnswer(
            path ?? Name, state.InForceSince, onDisk.Plans is not null,
            Compare(inForce.Files, onDisk.Files), [.. onDisk.Findings.Select(FindingAnswer.Of)],
            HostNameNote is null ? [] : [Problem.Create(HostNameNote, "", "host name", "configuration", null)])
        {
            Routes = RouteListing.Describe(inForce),
        });
    }

    private static List<ConfigurationFile> Compare(
        IReadOnlyList<SourceFile> inForce, IReadOnlyList<SourceFile> onDisk) =>
    [
        .. inForce.Concat(onDisk).Select(file => file.Name).Distinct().Select(name =>
        {
            var (before, now) = (Find(inForce, name), Find(onDisk, name));
            return new ConfigurationFile(name, Shown(before), Shown(now), before?.Text != now?.Text);
        }),
    ];

    private static SourceFile? Find(IEnumerable<SourceFile> files, string name) =>
        files.FirstOrDefault(file => file.Name == name);

    private static string? Shown(SourceFile? file) => file is null ? null : RedactedText.Of(file);
}
