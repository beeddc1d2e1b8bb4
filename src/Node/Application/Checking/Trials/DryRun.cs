using Weir.Node.Application.Settings;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Application.Checking.Trials;

/// <summary><c>weir run --dry-run</c>: prints the data that would be pushed. It ends on a signal, or when its output is
/// closed.</summary>
internal sealed class DryRun(NodeSettings settings, ProcessLog log, TextWriter output)
{
    private const string Part = "dry run";

    /// <returns>The exit code: 0 after a stop, 1 when the configuration cannot run.</returns>
    public async Task<int> RunAsync(CancellationToken cancel)
    {
        using var stop = new StopSignals(cancel);
        return await new SilentRun(settings, log, Part).RunAsync(
            (component, endpoint) => Open(component, endpoint, stop), stop.Token);
    }

    private PrintingPushClient Open(string component, IEndpointOptions endpoint, StopSignals stop)
    {
        var url = HttpAddress.Parse(endpoint.Url);
        log.Write(LogSeverity.Info, Part, "would push to", new LogField("destination", component),
            new LogField("url", new DisplayUrl(endpoint.Url).ToString()));
        var name = endpoint.Name.Length > 0 ? endpoint.Name : url.Authority;
        return new PrintingPushClient(component, name, output, stop.Stop);
    }
}
