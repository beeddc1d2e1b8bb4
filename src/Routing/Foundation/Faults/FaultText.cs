using System.Globalization;
using System.Text.RegularExpressions;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Foundation.Faults;

/// <summary>Fills in the message templates of a <see cref="FaultKind"/>. Facts are inserted as text, and never expanded
/// again.</summary>
/// <remarks><c>{subject}</c> and <c>{name}</c> insert the fault's subject and one of its facts. Numbers take a format:
/// <c>{name:bytes}</c>, <c>{name:time}</c>, or a noun as in <c>{name:file}</c> and <c>{name:entry|entries}</c>.
/// A part in <c>[[ ]]</c> is left out if one of its facts is missing. <c>{name:if}</c> prints nothing, and only selects
/// such a part. <c>{name:unless}</c> selects it if the fact is missing.
/// Backticks enclose a command, in which each fact is quoted as one word for a shell, except for <c>{name:words}</c>.
/// An <c>@</c> before a command marks it as one to run on another node, so the user's own options, such as
/// <c>--addr</c>, are not added to it.</remarks>
internal static partial class FaultText
{
    /// <summary>Remedy text to append after a step that grants access. A restart is needed because a process gets its
    /// groups only when it starts.</summary>
    public const string RestartForGroup = "if you add the user to a group, {step_restart}";

    /// <summary>The end of a remedy that adds a group to a Kubernetes pod.</summary>
    public const string AddPodGroup =
        "to supplementalGroups in the pod's securityContext (in the Helm chart, agents.podSecurityContext)";

    /// <summary>The start of a remedy step that needs a setting which a Promtail file cannot have.</summary>
    public const string Convert = "switch to Alloy syntax with `weir convert FILE`, and ";

    public static string Render(string template, Fault fault) => Render(template, name => Find(fault, name));

    /// <returns>The template with only those optional parts whose facts the fault has.</returns>
    public static string SelectParts(string template, Fault fault) => SelectParts(template, name => Find(fault, name));

    /// <summary>Truncates a text, without splitting a surrogate pair.</summary>
    public static string Cut(string text, int lengthMax) => text.Length <= lengthMax
        ? text : text[..(char.IsHighSurrogate(text[lengthMax - 1]) ? lengthMax - 1 : lengthMax)];

    /// <summary>Returns the remedy that gives a pod Linux capabilities. It sets <c>runAsUser: 0</c>, because Kubernetes
    /// gives added capabilities only to root. It repeats the Helm chart's default <c>drop: [ALL]</c>, because a value
    /// for <c>capabilities</c> replaces that whole field.</summary>
    public static string AddPodCapabilities(string names) =>
        $"set `runAsUser: 0` and `capabilities: {{drop: [ALL], add: [{names}]}}` in the container's securityContext "
        + "(in the Helm chart, agents.securityContext)";

    /// <param name="find">Gives the value of a name, or "".</param>
    public static string Render(string template, Func<string, string> find) =>
        string.Concat(Command().Split(SelectParts(template, find)).Select(piece => Fill(piece, find)));

    private static string Fill(string piece, Func<string, string> find) => Placeholder().Replace(piece, fact =>
    {
        var format = fact.Groups[2].Value;
        var value = find(fact.Groups[1].Value);
        var isArgument = piece.StartsWith('`') && format.Length == 0 && value.Length > 0;
        return isArgument ? ShellWord.Quote(value) : Format(value, format);
    });

    private static string Find(Fault fault, string name) => name switch
    {
        "subject" => fault.Subject,
        _ when name.StartsWith(SettingNames.Prefix, StringComparison.Ordinal) =>
            SettingNames.Find(name, fault[Fault.Owner], fault[Fault.Promtail].Length > 0),
        _ when name.StartsWith(InstallationSteps.Prefix, StringComparison.Ordinal) =>
            InstallationSteps.Find(name, fault),
        _ => fault[name],
    };

    private static string SelectParts(string template, Func<string, string> find) =>
        OptionalPart().Replace(template, part =>
            Placeholder().Matches(part.Value)
                .All(fact => (find(fact.Groups[1].Value).Length == 0) == (fact.Groups[2].Value == "unless"))
                ? part.Groups[1].Value : "");

    private static string Format(string value, string format)
    {
        if (format is "if" or "unless") return "";
        if (format.Length == 0 || !long.TryParse(value, CultureInfo.InvariantCulture, out var number)) return value;
        return format.Split('|') switch
        {
            ["words"] => value,
            ["bytes"] => Amount.Bytes(number),
            ["time"] => Amount.Time(TimeSpan.FromSeconds(Math.Clamp(number, 0, int.MaxValue))),
            [var one, var many] => Amount.Of(number, one, many),
            _ => Amount.Of(number, format),
        };
    }

    [GeneratedRegex("@?(`[^`]*`)")]
    private static partial Regex Command();

    [GeneratedRegex(@"\[\[(.*?)\]\]")]
    private static partial Regex OptionalPart();

    [GeneratedRegex(@"\{([a-z_]+)(?::([A-Za-z |-]+))?\}")]
    private static partial Regex Placeholder();
}
