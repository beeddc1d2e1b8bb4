namespace Weir.Node.Terminal;

/// <summary>The value of a flag, under the name by which the user has set it.</summary>
internal sealed record WrittenSetting(string Name, string Value)
{
    /// <summary>Finds the name under which the user set a flag. The Compose file of a standalone node fills in two
    /// flags from <c>.env</c>, and also passes that file to the container.</summary>
    public static WrittenSetting Find(string flag, string value, Func<string, string?> environment)
    {
        var variable = flag switch
        {
            "--store.copy" => "HISTORY",
            "--store.max-bytes" => "HISTORY_SIZE",
            _ => null,
        };
        return new WrittenSetting(variable is not null && environment(variable) == value ? variable : flag, value);
    }

    public override string ToString() => Name.StartsWith('-') ? $"{Name} {Value}" : $"{Name}={Value}";
}
