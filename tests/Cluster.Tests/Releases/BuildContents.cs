using System.CommandLine;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Runtime.Loader;
using System.Text.RegularExpressions;

namespace Weir.Cluster.Tests.Releases;

/// <summary>What the assemblies of a build of Weir hold, whichever version it is.</summary>
/// <param name="folder">Has <c>weir.dll</c>.</param>
internal sealed partial class BuildContents(string folder) : AssemblyLoadContext
{
    private const string Program = "weir";

    private static readonly string[] Libraries = ["Weir.Protocol", "Weir.Routing"];

    /// <summary>Each command with its flags and their other names, hidden ones too.</summary>
    public IEnumerable<(string Heading, string Item)> ListCommands()
    {
        var create = Open(Program).GetTypes().Single(type => type.Name == "WeirCommand").GetMethod("Create", [])!;
        return ListCommands(Program, (Command)create.Invoke(null, null)!, []);
    }

    /// <summary>Names of metrics in its strings. A running node shows many of them only after an event.</summary>
    public IEnumerable<(string Heading, string Item)> ListMetricNames() =>
        from text in Libraries.Append(Program).SelectMany(ListStrings)
        where MetricName().IsMatch(text)
        select (text.Split('_')[0], text);

    /// <summary>Its strings that may be routes, each with 1 in the place of a parameter.</summary>
    public IEnumerable<string> ListPaths() => ListStrings(Program).Where(text => RoutePattern().IsMatch(text))
        .Select(text => Parameter().Replace(text, "1")).Distinct();

    /// <summary>Packages come from the tests, so that their types are the same.</summary>
    protected override Assembly? Load(AssemblyName assemblyName) =>
        Libraries.Append(Program).Contains(assemblyName.Name) ? LoadFromAssemblyPath(PathOf(assemblyName.Name!)) : null;

    private static IEnumerable<(string, string)> ListCommands(string line, Command command, Option[] inherited)
    {
        var flags = command.Options.Concat(inherited).SelectMany(option => option.Aliases.Append(option.Name));
        Option[] passed = [.. inherited, .. command.Options.Where(option => option.Recursive)];
        var below =
            from inner in command.Subcommands
            from name in inner.Aliases.Append(inner.Name)
            from item in ListCommands($"{line} {name}", inner, passed)
            select item;
        // All commands have the same names for help: one of them stands for the command itself.
        return flags.Where(flag => flag is not ("-h" or "-?" or "/h" or "/?"))
            .Select(flag => (line, flag)).Concat(below);
    }

    private Assembly Open(string name) => LoadFromAssemblyName(new AssemblyName(name));

    private string PathOf(string assembly) => Path.Combine(folder, $"{assembly}.dll");

    private IEnumerable<string> ListStrings(string assembly)
    {
        using var file = new PEReader(File.OpenRead(PathOf(assembly)));
        var metadata = file.GetMetadataReader();
        for (var at = metadata.GetNextHandle(MetadataTokens.UserStringHandle(0)); !at.IsNil;
            at = metadata.GetNextHandle(at)) yield return metadata.GetUserString(at);
    }

    [GeneratedRegex(
        @"^(weir|loki|promtail|alloy|prometheus|otelcol|remotecfg|process|node|container|namedprocess|probe)"
        + @"(_[A-Za-z0-9]+){2,}\z")]
    private static partial Regex MetricName();

    [GeneratedRegex(@"^(/|(/[\w{}*:.-]+)+)\z")]
    private static partial Regex RoutePattern();

    [GeneratedRegex(@"\{[^}]*\}")]
    private static partial Regex Parameter();
}
