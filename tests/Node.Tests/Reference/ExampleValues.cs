using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using Weir.Node.Fleet.Cluster.Commands;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.Operate.Requests;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Node.Tests.Reference;

/// <summary>Checks the values of commands that need a fleet, files or root, with the parsers that they use.</summary>
internal static class ExampleValues
{
    /// <summary>Paths, names and ids, which only the user's own system can confirm.</summary>
    private static readonly HashSet<string> FreeText = new(StringComparer.OrdinalIgnoreCase)
    {
        "COMMAND", "ENDPOINT", "FILE", "FOLDER", "HOST", "HOST_SECRET", "ID", "LANE", "NAME", "NODE", "PATH",
        "REVISION", "SERVICE", "TENANT", "WRITER_SECRET", "--file", "--key-file", "--name", "--node", "--output",
        "--server.http.tls-cert-file", "--server.http.tls-key-file", "--server.http.token-file", "--storage.path",
        "--tenant", "--token-file", "--writer", "--drop",
    };

    public static void AssertValid(ParseResult parsed)
    {
        foreach (var result in parsed.CommandResult.Children)
        {
            if (result is ArgumentResult { Argument: FilterArgument filter }) Assert.Null(filter.FindMistake(parsed));
            else if (result is ArgumentResult { Argument: var argument })
                AssertValid(argument.Name, argument.ValueType, argument.Validators.Count > 0, result);
            else if (result is OptionResult { Option: var option })
                AssertValid(option.Name, option.ValueType, option.CompletionSources.Count > 0, result);
        }
    }

    private static void AssertValid(string name, Type type, bool hasChoices, SymbolResult result)
    {
        // The parser of the command line has checked numbers and choices.
        if (hasChoices || (type != typeof(string) && type != typeof(string[])) || FreeText.Contains(name)) return;
        foreach (var value in result.Tokens.Select(token => token.Value))
        {
            var isPlaceholder = value.All(letter => char.IsAsciiLetterUpper(letter) || letter is '_' or ':');
            Assert.True(isPlaceholder || IsValid(name, value), $"{name} rejects {value}");
        }
    }

    /// <summary>Some of these parsers throw instead of returning false.</summary>
    private static bool IsValid(string name, string value) => name switch
    {
        "--since" or "--until" => SearchTime.Parse(value, TimeProvider.System.GetUtcNow(), TimeZoneInfo.Utc) != null,
        "--for" or "--trial" or "--wait" => DurationFlag.TryParse(value, out _, out _),
        "--expires" => ClusterTokenCommands.LifeOf(value) > TimeSpan.Zero,
        "RATE" or "--burst" => ByteSize.TryParse(value, out _, out _),
        "--canary" => new ConfigChange(Canary: [value]).ParseControls() is not null,
        "--max-failures" => new ConfigChange(MaxFailures: value, PauseAfterCanary: true).ParseControls() is not null,
        "--streams" => Record.Exception(() => new StreamFilter(value)) is null,
        "--addr" => AdminAddress.Url(value, "/").IsAbsoluteUri,
        "--address" => WriterAddress.Complete(value, WriterAddress.PortDefault).Length > 0,
        "--server.http.listen-addr" => ListenEndpoint.TryParse(value, IPAddress.Any, out _),
        _ => throw new NotSupportedException($"add the parser of {name} to {nameof(ExampleValues)}"),
    };
}
