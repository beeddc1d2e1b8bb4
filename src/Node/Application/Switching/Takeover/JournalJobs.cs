using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>Promtail's job name for each journal component, by component id. Promtail stores a cursor under the job
/// name, and a component's label cannot hold every name: <c>systemd-journal</c> becomes <c>systemd_journal</c>.
/// </summary>
/// <remarks>The names are stored in the spool's folder, because <c>weir positions</c> has no configuration.</remarks>
internal static class JournalJobs
{
    private const string FileName = "journal-jobs";
    private const string Component = "loki.source.journal";

    public static Dictionary<string, string> Read(string spool)
    {
        var file = Path.Combine(spool, FileName);
        var jobs = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var line in File.Exists(file) ? File.ReadAllLines(file) : [])
            if (line.Split(' ', 2) is [var component, var job]) jobs[component] = job;
        return jobs;
    }

    /// <summary>Adds the names in a configuration to the stored ones. Writes only if one is new.</summary>
    public static async Task AddAsync(string spool, ReadConfiguration? configuration)
    {
        var jobs = Read(spool);
        var added = Find(configuration).Where(one => jobs.GetValueOrDefault(one.Id) != one.Job).ToList();
        if (added.Count == 0) return;
        foreach (var (id, job) in added) jobs[id] = job;
        Directory.CreateDirectory(spool);
        await WholeFile.ReplaceAsync(
            Path.Combine(spool, FileName), string.Concat(jobs.Select(one => $"{one.Key} {one.Value}\n")),
            UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    private static IEnumerable<(string Id, string Job)> Find(ReadConfiguration? configuration) =>
        from file in configuration?.Sources ?? []
        where file.Text.Contains(Component, StringComparison.Ordinal)
        from source in Parser.Parse(file).Body.Statements.OfType<BlockSyntax>()
        where source.Name == Component
        from position in source.Body.Statements.OfType<BlockSyntax>()
        where position.Name == "legacy_position"
        from attribute in position.Body.Statements.OfType<AttributeSyntax>()
        let name = (attribute.Value as LiteralSyntax)?.Value as StringValue
        where attribute.Name == "name" && name is not null
        select ($"{Component}.{source.Label?.Text}", name.Text);
}
