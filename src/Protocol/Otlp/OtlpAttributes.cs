namespace Weir.Protocol.Otlp;

/// <summary>The attributes of a resource, a scope or a record: pairs in a repeated field.</summary>
public readonly record struct OtlpAttributes(OtlpMessage Owner, int Field)
{
    public int Count => Owner.Messages(Field).Count();

    /// <summary>All attributes, with their values as objects: see <see cref="OtlpValue"/>.</summary>
    public IEnumerable<KeyValuePair<string, object?>> All
    {
        get
        {
            foreach (var pair in Owner.Messages(Field))
                yield return new(pair.Text(OtlpValue.KeyField), OtlpValue.Read(pair.Message(OtlpValue.ValueField)));
        }
    }

    public bool Has(string key) => Find(key) is not null;

    /// <returns>Null if there is no attribute with this key, or the attribute has no value.</returns>
    public object? Get(string key) => OtlpValue.Read(Find(key)?.Message(OtlpValue.ValueField));

    public void Set(string key, object? value)
    {
        if (Find(key) is { } known) known.SetMessage(OtlpValue.ValueField, OtlpValue.Write(value));
        else Owner.Add(Field, OtlpValue.Pair(key, value));
    }

    /// <returns>Whether an attribute was removed.</returns>
    public bool Remove(string key) => Owner.RemoveAll(Field, pair => pair.IsText(OtlpValue.KeyField, key)) > 0;

    /// <returns>The number of attributes that were removed.</returns>
    public int RemoveAll(Predicate<string> isUnwanted) =>
        Owner.RemoveAll(Field, pair => isUnwanted(pair.Text(OtlpValue.KeyField)));

    /// <summary>Replaces all attributes.</summary>
    public void Replace(IEnumerable<KeyValuePair<string, object?>> pairs)
    {
        KeyValuePair<string, object?>[] all = [.. pairs];
        Owner.Clear(Field);
        foreach (var (key, value) in all) Owner.Add(Field, OtlpValue.Pair(key, value));
    }

    private OtlpMessage? Find(string key)
    {
        foreach (var pair in Owner.Messages(Field))
            if (pair.IsText(OtlpValue.KeyField, key)) return pair;
        return null;
    }
}
