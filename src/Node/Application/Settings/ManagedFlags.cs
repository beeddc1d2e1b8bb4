using System.CommandLine;
using System.Text.RegularExpressions;
using Weir.Node.Fleet.RemoteConfig;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.OperatingSystem;

namespace Weir.Node.Application.Settings;

/// <summary>The flags with which a host opts in to configuration from the cluster.</summary>
internal sealed partial class ManagedFlags
{
    private const int AttributesMax = 32;

    private readonly Option<bool?> _managed = new("--cluster.managed")
    {
        Description = "Let `weir config apply` configure this host; also WEIR_CLUSTER_MANAGED=true. "
            + "`weir cluster join` stores the choice, and --cluster.managed=false reverses it.",
    };

    private readonly Option<string[]> _attributes = new("--cluster.attribute")
    {
        Description = "KEY=VALUE, which selects the file of a managed host, such as role=web.alloy. Repeat the flag "
            + "or separate pairs with commas; also WEIR_CLUSTER_ATTRIBUTE.",
    };

    public void AddTo(Command command)
    {
        command.Add(_managed);
        command.Add(_attributes);
    }

    /// <param name="keyFile">The value of <c>--config.public-key-file</c>.</param>
    public bool TryRead(ParseResult parsed, string? keyFile, out ManagedSettings settings, out string problem)
    {
        (settings, problem) = (new ManagedSettings(), "");
        var managed = parsed.GetValue(_managed);
        var text = Environment.GetEnvironmentVariable(WeirVariables.ClusterManaged);
        if (managed is null && !string.IsNullOrEmpty(text))
        {
            if (bool.TryParse(text, out var value)) managed = value;
            else problem = $"WEIR_CLUSTER_MANAGED must be true or false, found {text}";
        }

        var pairs = parsed.GetValue(_attributes) is [_, ..] given
            ? string.Join(',', given) : Environment.GetEnvironmentVariable(WeirVariables.ClusterAttribute) ?? "";
        var attributes = new Dictionary<string, string>();
        foreach (var pair in pairs.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (Pair().Match(pair) is not { Success: true, Groups: var parts })
                problem = $"{_attributes.Name} {pair}: expected KEY=VALUE, each of 1 to 63 letters, digits or . _ -";
            else if (!attributes.TryAdd(parts[1].Value, parts[2].Value))
                problem = $"{_attributes.Name} {pair}: the key {parts[1].Value} is given twice";
        }

        if (attributes.Count > AttributesMax) problem = $"a host can have at most {AttributesMax} attributes";
        if (keyFile is { Length: > 0 })
        {
            keyFile = Path.GetFullPath(keyFile);
            if (managed == true) problem = KeyFile.ProblemOf(keyFile) ?? problem;
        }

        settings = new ManagedSettings(managed, attributes.Count > 0 ? attributes : null, keyFile);
        return problem.Length == 0;
    }

    [GeneratedRegex(@"^([\w.-]{1,63})=([\w.-]{1,63})$")]
    private static partial Regex Pair();
}
