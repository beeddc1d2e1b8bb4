using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>The exclusions that apply to a file source: its own, and those of <c>local.file_match</c>, whose targets do
/// not carry them. Thread-safe.</summary>
internal sealed class SourceExclusions(IComponentHost host)
{
    private volatile Own _own = new(Exclusions.None, null);

    public void Apply(FileSourceOptions options) => _own = new Own(new Exclusions(options.Targets), options.IsExcluded);

    /// <inheritdoc cref="FileTailSetting.FindExclusion"/>
    public Predicate<string> Find(string log)
    {
        var own = _own;
        var globs = ListAll(own).SelectMany(exclusions => exclusions.Find(log)).ToList();
        return path => globs.Exists(glob => glob.Matches(path)) || own.IsExcluded?.Invoke(path) == true;
    }

    /// <summary>Whether some glob excludes a path, and no other glob selects it. It is common for one glob to exclude a
    /// log that another one selects.</summary>
    public bool IsExcluded(string log)
    {
        var own = _own;
        if (own.IsExcluded?.Invoke(log) == true) return true;
        var all = ListAll(own);
        return all.Exists(exclusions => exclusions.Rejects(log)) && !all.Exists(exclusions => exclusions.Selects(log));
    }

    private List<Exclusions> ListAll(Own own)
    {
        var matches = (host.ListConfigured() ?? []).Select(other => other.Component).OfType<LocalFileMatch>();
        return [own.Exclusions, .. matches.Select(match => match.Exclusions)];
    }

    private sealed record Own(Exclusions Exclusions, Predicate<string>? IsExcluded);
}
