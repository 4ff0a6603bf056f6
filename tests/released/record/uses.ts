// Writes, for each public item, code that compiles only while the item stays compatible.

import { type Api, type Export, Inexpressible, parentOf } from "./api.js";
import type { Fields, Fn, Generics, Impl, Item, Trait, Type } from "./rustdoc.js";
import { Syntax, angled, explicit, where } from "./syntax.js";

/** Traits that stable Rust cannot name, and `Drop`, which is no promise to callers. */
const IGNORED_TRAITS = new Set(["Drop", "Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"]);

/** What `AutoTraits` in tests/released/lib.rs stands for. */
const AUTO_TRAITS = ["Send", "Sync", "Unpin", "std::panic::RefUnwindSafe", "std::panic::UnwindSafe"];

/** The generic parameters and `where` predicates that surround an item. */
interface Scope {
  params: string[];
  predicates: string[];
}

const NO_SCOPE: Scope = { params: [], predicates: [] };

function scopeOf(syntax: Syntax, generics: Generics, outer = NO_SCOPE): Scope {
  return {
    params: [...outer.params, ...syntax.params(generics)],
    predicates: [...outer.predicates, ...syntax.predicates(generics)],
  };
}

export class Uses {
  /** Lines of Rust, by the item that they use. */
  readonly lines = new Map<string, string[]>();
  /** What is not checked, or only in part, and why. */
  readonly gaps = new Set<string>();
  /** Trait bounds, by the item, and by the start and the `where` clause of the function that requires them. */
  readonly #bounds = new Map<string, { owner: string; head: string; tail: string; traits: string[] }>();

  constructor(readonly api: Api) {
    for (const exported of api.exports.values()) this.#attempt(exported.paths[0]!, () => this.#export(exported));
    for (const crate of api.crates) {
      for (const { crate_id, inner } of Object.values(crate.index)) {
        const impl = inner.impl;
        if (impl && crate_id === 0 && !impl.blanket_impl && !impl.is_negative) this.#impl(new Syntax(api, crate), impl);
      }
    }
    for (const { owner, head, tail, traits } of this.#bounds.values()) {
      const hasAuto = AUTO_TRAITS.every((trait) => traits.includes(trait));
      const all = (hasAuto ? ["AutoTraits", ...traits.filter((trait) => !AUTO_TRAITS.includes(trait))] : traits).sort().join(" + ");
      this.#add(owner, `${head} -> impl ${all}${tail} { x }`);
    }
  }

  #add(owner: string, line: string): void {
    this.lines.set(owner, [...(this.lines.get(owner) ?? []), line]);
  }

  /** Returns the result of `write`, or records why there is none. */
  #attempt<T>(what: string, write: () => T): T | undefined {
    try {
      return write();
    } catch (error) {
      if (!(error instanceof Inexpressible)) throw error;
      this.gaps.add(`${what}: ${error.message}`);
      return undefined;
    }
  }

  #export(exported: Export): void {
    const { item, crate, paths } = exported;
    const [owner, name, syntax] = [paths[0]!, this.api.nameOfExport(exported), new Syntax(this.api, crate)];
    const { function: fn, constant, trait, struct, enum: enumeration, type_alias: alias } = item.inner;
    const module = parentOf(owner);
    if (fn) return this.#add(module, this.#call(syntax, owner, name, item, NO_SCOPE));
    if (constant) return this.#add(module, `const _: ${syntax.type(constant.type)} = ${name};`);
    if (trait) return this.#trait(syntax, owner, name, trait);
    const generics = (struct ?? enumeration ?? alias)?.generics;
    if (!generics) throw new Inexpressible(`only its path is checked, because it is a ${Object.keys(item.inner)}`);
    const { params, predicates } = scopeOf(syntax, generics);
    const self = name + angled(generics.params.map(({ name }) => name));
    const add = (check: string, body: string) =>
      this.#add(owner, `fn ${check}${angled(params)}(x: &${self})${where(predicates)} { ${body} }`);
    if (alias) return add("released_alias", `has_type::<${syntax.type(alias.type)}>(x);`);
    if (struct) {
      const { pattern, checks } = this.#fields(syntax.withSelf(self), owner, item, struct.kind);
      if (pattern !== " { .. }") add("released_fields", `let ${name}${pattern} = x;${checks}`);
      return;
    }
    const variants = enumeration!.variants.map((id) => crate.index[id]!);
    const arms = variants.filter((variant) => this.api.isPromised(`${owner}::${variant.name}`, variant)).map((variant) => {
      const { pattern, checks } = this.#fields(syntax.withSelf(self), `${owner}::${variant.name}`, variant, variant.inner.variant!.kind);
      return `${name}::${variant.name}${pattern} => {${checks && `${checks} `}}`;
    });
    if (isNonExhaustive(item) || enumeration!.has_stripped_variants) arms.push("_ => {}");
    add("released_variants", `match x {${arms.map((arm) => `\n        ${arm}`).join("")}\n    }`);
  }

  /** Returns a pattern that binds all public fields, and statements that check their types. */
  #fields(syntax: Syntax, owner: string, item: Item, fields: Fields): { pattern: string; checks: string } {
    const isOpen = isNonExhaustive(item) || hasPrivateFields(fields);
    if (typeof fields === "string") return { pattern: isOpen ? " { .. }" : "", checks: "" };
    const ids = fields.tuple ?? (fields.plain ?? fields.struct)!.fields;
    const bound = ids.flatMap((id) => (id === null ? [] : [syntax.crate.index[id]!])).map((field) => {
      const variable = fields.tuple ? `_${field.name}` : identifier(field.name);
      const type = this.#attempt(`the type of ${owner}::${field.name}`, () => syntax.type(field.inner.struct_field!));
      return { variable, binding: fields.tuple && isOpen ? `${field.name}: ${variable}` : variable, type };
    });
    const bindings = [...bound.map(({ binding }) => binding), ...(isOpen ? [".."] : [])].join(", ");
    const separator = item.inner.struct && bound.length > 1 ? "\n        " : " ";
    return {
      pattern: fields.tuple && !isOpen ? `(${bindings})` : ` { ${bindings} }`,
      checks: bound.map(({ variable, type }) => (type ? `${separator}has_type::<${type}>(${variable});` : "")).join(""),
    };
  }

  /** Returns a function with the released signature that calls today's function. */
  #call(syntax: Syntax, what: string, path: string, item: Item, outer: Scope): string {
    const { sig, generics, header } = item.inner.function!;
    const name = identifier(item.name);
    const call = () => {
      if (header.is_unsafe || header.is_async) throw new Inexpressible("it is unsafe or async");
      const { params, predicates } = scopeOf(syntax, generics, outer);
      const [first] = sig.inputs;
      // The result borrows from `self`, which a free function has to spell out.
      const borrows = first?.[0] === "self" && first[1].borrowed_ref;
      const lifetime = borrows ? (borrows.lifetime ?? "'s") : null;
      const output = sig.output && this.#attempt(`the result of ${what}`, () => syntax.withElided(lifetime).type(sig.output!));
      const isNamed = lifetime === "'s" && /'s\b/.test(output ?? "");
      const inputs = sig.inputs.map(([, type], at) => `${argument(at)}: ${syntax.withElided(at === 0 && isNamed ? "'s" : null).type(type)}`);
      const types = explicit(generics).flatMap(({ name, kind }) => (kind.lifetime ? [] : [name]));
      const body = `${path}${types.length > 0 ? `::${angled(types)}` : ""}(${sig.inputs.map((_, at) => argument(at)).join(", ")})`;
      const head = `${header.is_const ? "const " : ""}fn ${name}${angled([...(isNamed ? ["'s"] : []), ...params])}(${inputs.join(", ")})`;
      return `${head}${output ? ` -> ${output}` : ""}${where(predicates)} { ${body}${output ? "" : ";"} }`;
    };
    return this.#attempt(`the signature of ${what}`, call) ?? `fn ${name}${angled(outer.params)}() { let _ = ${path}; }`;
  }

  #impl(plain: Syntax, impl: Impl): void {
    const traitName = impl.trait && plain.crate.paths[impl.trait.id]?.path.at(-1);
    if (traitName && IGNORED_TRAITS.has(traitName)) return;
    const exportOf = (id: number | undefined) => (id === undefined ? undefined : this.api.exportOf(plain.crate, id));
    const owner = (exportOf(impl.for.resolved_path?.id) ?? exportOf(impl.trait?.id))?.paths[0] ?? "impls";
    const self = this.#attempt("methods and traits", () => plain.withElided("'i").type(impl.for));
    if (self === undefined) return;
    this.#attempt(`impl ${traitName ?? ""} for ${self}`, () => {
      const syntax = plain.withSelf(self);
      const items = impl.items.map((id) => syntax.crate.index[id]!);
      const scope = scopeOf(syntax, impl.generics, { params: /'i\b/.test(self) ? ["'i"] : [], predicates: [] });
      if (impl.is_synthetic) scope.predicates.push(...this.#boundsOfType(plain, impl));
      if (!impl.trait) return items.forEach((item) => this.#associated(syntax, owner, `<${self}>`, item, scope));
      const types = items.flatMap(({ name, inner }) => (inner.assoc_type ? [`${name} = ${syntax.type(inner.assoc_type.type!)}`] : []));
      const trait = syntax.withElided("'t").path(impl.trait, types);
      const params = angled([...(/'t\b/.test(trait) ? ["'t"] : []), ...scope.params]);
      const isUnsized = impl.for.slice ?? impl.for.dyn_trait ?? impl.for.primitive === "str";
      const [head, tail] = [`fn released_traits${params}(x: ${isUnsized ? "&" : ""}${self})`, where(scope.predicates)];
      if (isUnsized) return this.#add(owner, `${head} -> &(impl ${trait} + ?Sized)${tail} { x }`);
      // One opaque type cannot have the same trait twice, so traits with arguments each get their own.
      const key = head + tail + (trait.includes("<") ? trait : "");
      this.#bounds.set(key, { owner, head, tail, traits: [...(this.#bounds.get(key)?.traits ?? []), trait] });
    });
  }

  /** Returns the bounds in a type's declaration, which rustdoc omits from the impls of auto traits. */
  #boundsOfType(syntax: Syntax, impl: Impl): string[] {
    const { struct, enum: enumeration } = syntax.crate.index[impl.for.resolved_path!.id]!.inner;
    const { params, predicates } = scopeOf(syntax, (struct ?? enumeration)!.generics);
    return [...params.filter((param) => param.includes(":") && !param.includes("?") && !param.startsWith("const ")), ...predicates];
  }

  #associated(syntax: Syntax, owner: string, prefix: string, item: Item, scope: Scope): void {
    const [what, path] = [`${owner}::${item.name}`, `${prefix.replace(/^<([\w:]+)>$/, "$1")}::${identifier(item.name)}`];
    if (!this.api.isPromised(what, item)) return;
    this.#attempt(what, () => {
      if (item.inner.function) return this.#add(owner, this.#call(syntax, what, path, item, scope));
      if (!item.inner.assoc_const) throw new Inexpressible("the generator does not support associated types here");
      const type = syntax.withElided("'static").type(item.inner.assoc_const.type);
      this.#add(owner, `const fn ${item.name}${angled(scope.params)}() -> ${type}${where(scope.predicates)} { ${path} }`);
    });
  }

  /** Calls each method, and implements the trait twice: with only the required items, and with all. */
  #trait(syntax: Syntax, owner: string, name: string, trait: Trait): void {
    if (trait.generics.params.length > 0) throw new Inexpressible("the generator does not support generic traits");
    const items = trait.items.map((id) => syntax.crate.index[id]!);
    const scope = { params: [`This: ${name}`], predicates: [] };
    for (const item of items) this.#associated(syntax.withSelf("This"), owner, `<This as ${name}>`, item, scope);
    if (trait.is_dyn_compatible) this.#add(owner, `fn released_as_dyn(x: &dyn ${name}) {}`);
    const supertraits = trait.bounds.length > 0 ? [`Self: ${syntax.bounds(trait.bounds)}`] : [];
    if (supertraits.length > 0) this.#add(owner, `fn released_supertraits(x: impl ${name}) -> impl ${syntax.bounds(trait.bounds)} { x }`);
    const required = items.filter(({ inner }) => !(inner.function?.has_body ?? inner.assoc_const?.value));
    const implement = (type: string, members: Item[]) => {
      const body = members.map((item) => `\n        ${member(syntax, item)}`).join("");
      this.#add(owner, `struct ${type}<Inner>(Inner);\n    impl<Inner> ${name} for ${type}<Inner>${where(supertraits)} {${body}\n    }`);
    };
    implement("RequiredItems", required);
    if (required.length < items.length) implement("AllItems", items);
  }
}

/** Returns a trait's item as it appears in an implementation. */
function member(syntax: Syntax, { name, inner }: Item): string {
  if (inner.assoc_const) return `const ${name}: ${syntax.type(inner.assoc_const.type)} = panic!();`;
  if (!inner.function) throw new Inexpressible("the generator cannot implement a trait with associated types");
  const { sig, generics }: Fn = inner.function;
  const { params, predicates } = scopeOf(syntax, generics);
  const input = ([name, type]: [string, Type]) => `${name === "self" ? name : "_"}: ${syntax.type(type)}`;
  const output = sig.output ? ` -> ${syntax.type(sig.output)}` : "";
  return `fn ${name}${angled(params)}(${sig.inputs.map(input).join(", ")})${output}${where(predicates)} { panic!() }`;
}

export function isNonExhaustive(item: Item): boolean {
  return item.attrs.includes("non_exhaustive");
}

export function hasPrivateFields(fields: Fields): boolean {
  return typeof fields !== "string" && (fields.tuple?.includes(null) ?? (fields.plain ?? fields.struct)!.has_stripped_fields);
}

function argument(position: number): string {
  return String.fromCharCode("a".charCodeAt(0) + position);
}

function identifier(name: string): string {
  return ["type", "match", "move", "ref", "loop", "in", "gen"].includes(name) ? `r#${name}` : name;
}
