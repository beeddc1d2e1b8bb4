using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>A node that sends one file to <c>loki.write.w</c>, whose endpoint the test controls.</summary>
public abstract class DeliveryTrial : FaultTrial
{
    protected DeliveryTrial() => Loki = new ScriptedPushClient((_, cancel) => new(Answer.WaitAsync(cancel)));

    protected Task<PushAnswer> Answer { get; set; } = Task.FromResult(ScriptedPushClient.Accepted);

    protected void Respond(int status, string text = "") =>
        Answer = Task.FromResult(ScriptedPushClient.Status(status, text));

    protected void Append(params string[] lines) => File.AppendAllLines($"{Folder.FullName}/a.log", lines);

    /// <summary>Appends incompressible lines.</summary>
    protected void AppendNoise(int kilobytes) => Append([.. Enumerable.Range(0, kilobytes).Select(seed =>
    {
        var noise = new byte[750];
        new Random(seed).NextBytes(noise);
        return Convert.ToBase64String(noise);
    })]);

    protected string Configure(string endpoint = "", string component = "", string stages = "") => $$"""
        loki.source.file "s" {
          targets    = [{ __path__ = "{{Folder.FullName}}/a.log" }]
          forward_to = [loki.process.p.receiver]
        }
        loki.process "p" {
          {{stages}}
          forward_to = [loki.write.w.receiver]
        }
        loki.write "w" {
          {{component}}
          endpoint {
            url                = "http://127.0.0.1:1/push"
            max_backoff_period = "10s"
            {{endpoint}}
          }
        }

        """;
}
