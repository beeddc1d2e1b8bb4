namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>The value of a flag, under the name by which the user has set it.</summary>
internal sealed record WrittenSetting(string Name, string Value)
{
    /// <summary>Finds the name under which the user set a flag: the flag itself, or a variable in <c>.env</c>. The
    /// Compose file of a standalone node fills in two flags from such variables, and also passes the variables to the
    /// container, where they are compared with the flag's value.</summary>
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
