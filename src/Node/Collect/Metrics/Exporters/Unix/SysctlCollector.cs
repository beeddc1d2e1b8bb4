using System.Globalization;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Settings of the kernel that the configuration names, from <c>/proc/sys</c>.</summary>
internal sealed class SysctlCollector(HostPaths host, SysctlOptions options) : ICollector
{
    private static readonly Family Info = Family.Gauge("node_sysctl_info", "sysctl info");

    private readonly List<(string Name, Family[] Families)> _numbers = [.. options.Include.Select(Describe)];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        foreach (var (name, families) in _numbers)
        {
            var values = Read(name, files).Split((char[])[' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
            // If the entry in "include" names the values, as in fs.file-nr:total,free,max, each value becomes its own
            // metric. Otherwise, several values share one metric and are told apart by the label "index".
            if (values.Length != families.Length && families.Length > 1)
                throw new InvalidDataException($"{name} has {values.Length} values but {families.Length} names");
            for (var i = 0; i < values.Length; i++)
            {
                var value = Parse(name, values[i]);
                if (families.Length > 1) page.Add(families[i], value);
                else if (values.Length == 1) page.Add(families[0], value);
                else page.Add(families[0], value, ("index", i.ToString(CultureInfo.InvariantCulture)));
            }
        }

        foreach (var name in options.IncludeInfo)
        {
            var values = Read(name, files).Split((char[])[' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
            for (var i = 0; i < values.Length; i++)
            {
                page.Add(Info, 1, ("name", name), ("value", values[i]),
                    ("index", i.ToString(CultureInfo.InvariantCulture)));
            }
        }

        return page.Count > 0;
    }

    /// <param name="option">An entry of <c>include</c>, such as <c>vm.swappiness</c> or
    /// <c>fs.file-nr:total,free,max</c>.</param>
    private static (string Name, Family[] Families) Describe(string option)
    {
        var colon = option.IndexOf(':', StringComparison.Ordinal);
        var name = colon < 0 ? option : option[..colon];
        var metric = $"node_sysctl_{Clean(name)}";
        if (colon < 0) return (name, [Family.Untyped(metric, $"sysctl {name}")]);
        var fields = option[(colon + 1)..].Split(',');
        return (name,
            [.. fields.Select((field, i) => Family.Untyped($"{metric}_{Clean(field)}", $"sysctl {name}, field {i}"))]);
    }

    private static string Clean(string name) =>
        string.Concat(name.Select(character => char.IsAsciiLetterOrDigit(character) ? character : '_'));

    private static double Parse(string name, string value) =>
        double.TryParse(value, CultureInfo.InvariantCulture, out var number) ? number
            : throw new InvalidDataException($"\"{value}\" of {name} is not a number: list it in include_info");

    private string Read(string name, HostFiles files) =>
        files.TryReadText($"{host.Proc}/sys/{name.Replace('.', '/')}", out var text) ? text
            : throw new InvalidDataException($"the kernel has no setting {name}");
}
