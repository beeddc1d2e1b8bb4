using Weir.Node.Platform;
using Weir.Node.Platform.LocalService;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Migration.Takeover;

/// <summary>Chooses the variables of the packaged environment file that a takeover gives to a unit. Only those for
/// notifications qualify, because the others can be credentials, or change what the unit collects and sends.</summary>
internal static class TakeoverVariables
{
    /// <param name="file">The text of the packaged file.</param>
    /// <param name="own">The variables that the unit has.</param>
    /// <param name="isPackagedInUse">Whether <c>weir.service</c> uses the file, in which case nothing is
    /// selected.</param>
    public static Dictionary<string, string> Select(
        string file, IReadOnlyDictionary<string, string> own, bool isPackagedInUse)
    {
        var selected = new Dictionary<string, string>(StringComparer.Ordinal);
        // Select nothing if the unit has its own notification variables. Mixing them could send one receiver's format
        // to another's URL.
        if (isPackagedInUse || own.Keys.Any(IsForNotifications)) return selected;
        foreach (var (name, value) in UnitText.ReadEnvironment(file))
            if (IsForNotifications(name)) selected[name] = value;
        return selected;
    }

    public static string ReadPackagedFile() => File.Exists(Installation.PackagedEnvironmentFile)
        ? File.ReadAllText(Installation.PackagedEnvironmentFile) : "";

    private static bool IsForNotifications(string name) =>
        name is WeirVariables.NotifyUrl or WeirVariables.NotifyType or WeirVariables.NotifyOn;
}
