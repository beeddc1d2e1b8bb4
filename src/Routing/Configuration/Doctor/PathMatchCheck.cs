using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds targets whose <c>__path__</c> matches no readable file on this host.</summary>
internal sealed class PathMatchCheck(IHostInspection host) : IConfigurationCheck
{
    private const string PathLabel = "__path__";

    private static readonly (string Component, string Argument)[] Targets =
        [("loki.source.file", "targets"), ("local.file_match", "path_targets")];

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var (name, argument) in Targets)
        {
            foreach (var component in configuration.Named(name))
            {
                if (component.Body.Value(argument) is not IEnumerable<IReadOnlyDictionary<string, string>?> targets)
                    continue;
                var index = 0;
                foreach (var target in targets) Examine(PlaceOf(component.Body, argument, index++), target, findings);
            }
        }
    }

    private void Examine(SourcePlace place, IReadOnlyDictionary<string, string>? target, Findings findings)
    {
        if (target?.GetValueOrDefault(PathLabel) is not { Length: > 0 } path) return;
        if (host.FindPathFault(target) is { } fault)
        {
            findings.Add("path-unreadable", place, fault.Cause, fault.Remedy);
            return;
        }

        var count = host.CountFiles(path);
        if (count > 0) return;
        findings.Add("path-matches-nothing", place,
            count is null ? $"{path} is not a valid glob" : $"{path} matches no file on this host",
            count is null ? "fix the glob; \\ escapes the next character"
            : path.Split('/') is ["", "tmp", ..] or ["", "var", "tmp", ..]
                ? "check the spelling; the systemd service and containers have their own /tmp and /var/tmp"
            : path.StartsWith('/') ? FileFaults.NoMatch.Create(path).Remedy
            : "a relative path depends on Weir's working directory; use an absolute path");
    }

    private static SourcePlace PlaceOf(BodyView body, string argument, int index)
    {
        if (body.AttributeOf(argument)?.Value is not ArraySyntax list || index >= list.Elements.Count)
            return body.PlaceOf(argument);
        return (list.Elements[index] as ObjectSyntax)?.Fields
            .FirstOrDefault(field => field.Name == PathLabel)?.Value.Place ?? list.Elements[index].Place;
    }
}
