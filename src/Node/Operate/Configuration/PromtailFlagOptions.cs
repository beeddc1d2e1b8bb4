using System.CommandLine;
using Weir.Routing.Configuration.Promtail;

namespace Weir.Node.Operate.Configuration;

/// <summary>The Promtail flags that supply settings which its file may omit, such as <c>--client.url</c>.</summary>
internal sealed class PromtailFlagOptions
{
    private const string Description = "Same as the Promtail flag. Applies only to a Promtail configuration.";

    private readonly Option<string?>[] _options =
    [
        .. PromtailFlags.Names.Where(name => !PromtailFlags.Switches.Contains(name))
            .Select(name => new Option<string?>($"--{name}") { Description = Description, Hidden = true }),
    ];

    private readonly Option<bool?>[] _switches =
    [
        .. PromtailFlags.Switches
            .Select(name => new Option<bool?>($"--{name}") { Description = Description, Hidden = true }),
    ];

    public void AddTo(Command command)
    {
        foreach (var option in _options) command.Add(option);
        foreach (var option in _switches) command.Add(option);
    }

    public PromtailFlags Value(ParseResult parsed)
    {
        var given = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var option in _options)
            if (parsed.GetValue(option) is { } value) given.Add(option.Name.TrimStart('-'), value);
        foreach (var option in _switches)
            if (parsed.GetValue(option) is { } isOn) given.Add(option.Name.TrimStart('-'), isOn ? "true" : "false");
        return new PromtailFlags(given);
    }
}
