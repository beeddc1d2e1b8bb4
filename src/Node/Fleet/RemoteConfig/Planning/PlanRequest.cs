using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig.Planning;

/// <summary>The body of a request to plan a configuration, either for a fleet (<c>/api/v1/config/plan</c>) or for one
/// node (<c>/api/v1/plan</c>).</summary>
/// <param name="Files">Texts by file name.</param>
/// <param name="Hosts">How many hosts to sample.</param>
/// <param name="Proof">Only for the plan of one node. It proves that the caller may configure that node.</param>
/// <param name="SampleSecondsMax">The longest time for which a host keeps sampling lines if the new configuration would
/// drop every line that it has sampled so far.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record PlanRequest(
    Dictionary<string, string> Files, double SampleSeconds = PlanLimits.SampleSecondsDefault,
    int Hosts = PlanLimits.SampledHostsDefault, string? Proof = null, double SampleSecondsMax = 0)
{
    /// <returns>Null after responding with 400.</returns>
    public static async Task<PlanRequest?> ReadAsync(HttpContext context)
    {
        var error = "the body must be JSON, such as {\"files\": {\"default.alloy\": \"TEXT\"}}; sample_seconds, "
            + "sample_seconds_max, hosts and proof are optional";
        try
        {
            var request = await JsonText.ReadAsync<PlanRequest>(context.Request);
            if (request?.Files?.Values.All(text => text is not null) == true)
            {
                error = PlanLimits.Check(request.SampleSeconds, request.Hosts)
                    ?? PlanLimits.Check(request.SampleSecondsMax)
                    ?? RevisionCheck.FindSizeError(new Revision(request.Files));
                if (error is null) return request;
            }
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            // The 400 response below reports the malformed body.
        }
        await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest, error!);
        return null;
    }
}
