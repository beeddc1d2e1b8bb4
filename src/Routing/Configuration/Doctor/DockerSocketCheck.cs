using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds Docker engines whose socket this user cannot reach.</summary>
internal sealed class DockerSocketCheck(IHostInspection host) : IConfigurationCheck
{
    private const string UnixScheme = "unix://";

    private static readonly string[] Components = ["loki.source.docker", "discovery.docker"];

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        var told = new HashSet<string>(StringComparer.Ordinal);
        foreach (var component in configuration.Components.Where(one => Components.Contains(one.Name)))
        {
            var engine = component.Body.Text("host");
            if (!engine.StartsWith(UnixScheme, StringComparison.Ordinal) || told.Contains(engine)) continue;
            var path = engine[UnixScheme.Length..];
            var fault = host.FindSocketFault(path);
            if (fault is null) continue;
            if (fault.Kind == DockerFaults.SocketMissing && component.Body.Value("optional") is true) continue;
            told.Add(engine);
            findings.Add("docker-socket", component.Body.PlaceOf("host"), fault.Cause, fault.Remedy);
        }
    }
}
