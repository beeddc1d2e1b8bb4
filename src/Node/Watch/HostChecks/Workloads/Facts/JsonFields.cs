using System.Text.Json;
using Weir.Node.Watch.HostChecks.Model;

namespace Weir.Node.Watch.HostChecks.Workloads.Facts;

/// <summary>Reads the fields of Kubernetes objects. Kubernetes omits empty fields, so a field that is missing, or has
/// another type, reads as empty.</summary>
internal static class JsonFields
{
    public static JsonElement Find(this JsonElement json, string name) =>
        json.IsObject() && json.TryGetProperty(name, out var field) ? field : default;

    public static bool IsObject(this JsonElement json) => json.ValueKind == JsonValueKind.Object;

    public static bool IsTrue(this JsonElement json, string name) => json.Find(name).ValueKind == JsonValueKind.True;

    public static string ReadText(this JsonElement json, string name) => json.Find(name).AsText();

    public static string AsText(this JsonElement json) =>
        json.ValueKind == JsonValueKind.String ? json.GetString()! : "";

    public static string ReadMessage(this JsonElement json) => CauseText.Shorten(json.ReadText("message").Trim());

    /// <summary>Whether the annotations say that pods are unready by design, as the standbys of Vault are.</summary>
    public static bool HasStandbys(this JsonElement metadata) =>
        metadata.Find("annotations").ReadText("weir/standby") == "true";

    public static int ReadNumber(this JsonElement json, string name)
    {
        var field = json.Find(name);
        return field.ValueKind == JsonValueKind.Number && field.TryGetInt32(out var number) ? number : 0;
    }

    /// <returns>Milliseconds since the epoch, or 0.</returns>
    public static long ReadTime(this JsonElement json, string name)
    {
        var field = json.Find(name);
        if (field.ValueKind != JsonValueKind.String || !field.TryGetDateTimeOffset(out var time)) return 0;
        return Math.Clamp(time.ToUnixTimeMilliseconds(), 0, uint.MaxValue * TimeSpan.MillisecondsPerSecond);
    }

    public static List<JsonElement> ListItems(this JsonElement json, string name)
    {
        var field = json.Find(name);
        return field.ValueKind == JsonValueKind.Array ? [.. field.EnumerateArray()] : [];
    }

    /// <returns>An empty element unless the status has that condition with that value.</returns>
    public static JsonElement FindCondition(this JsonElement status, string type, bool isTrue) =>
        status.ListItems("conditions").Find(condition =>
            condition.ReadText("type") == type && (condition.ReadText("status") == "True") == isTrue);

    /// <returns>Since when a condition has had its value; 0 for a missing one.</returns>
    public static long ReadTransition(this JsonElement condition) => condition.ReadTime("lastTransitionTime");
}
