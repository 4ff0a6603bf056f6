// Writes rustdoc's types, bounds and generics as Rust source.

import { type Api, Inexpressible } from "./api.js";
import type { Bound, Crate, Generics, Param, Path, Type } from "./rustdoc.js";

export class Syntax {
  /**
   * @param self what `Self` stands for
   * @param elided the lifetime to write in place of an elided one
   */
  constructor(
    readonly api: Api,
    readonly crate: Crate,
    readonly self = "Self",
    readonly elided: string | null = null,
  ) {}

  withSelf(self: string): Syntax {
    return new Syntax(this.api, this.crate, self, this.elided);
  }

  withElided(elided: string | null): Syntax {
    return new Syntax(this.api, this.crate, this.self, elided);
  }

  #lifetime(name: string | null): string | null {
    return name === null || name === "'_" ? (this.elided ?? name) : name;
  }

  type(type: Type): string {
    if (type.resolved_path) return this.path(type.resolved_path);
    if (type.generic) return type.generic === "Self" ? this.self : type.generic;
    if (type.primitive) return type.primitive === "never" ? "!" : type.primitive;
    if (type.tuple) return `(${this.#types(type.tuple)}${type.tuple.length === 1 ? "," : ""})`;
    if (type.slice) return `[${this.type(type.slice)}]`;
    if (type.array) return `[${this.type(type.array.type)}; ${type.array.len}]`;
    if (type.impl_trait) return `impl ${this.bounds(type.impl_trait)}`;
    if (type.borrowed_ref) {
      const { lifetime, is_mutable, type: target } = type.borrowed_ref;
      const [name, text] = [this.#lifetime(lifetime), this.type(target)];
      const isAmbiguous = (target.dyn_trait ?? target.impl_trait) && text.includes(" + ");
      return `&${name ? `${name} ` : ""}${is_mutable ? "mut " : ""}${isAmbiguous ? `(${text})` : text}`;
    }
    if (type.dyn_trait) {
      const { traits, lifetime } = type.dyn_trait;
      const parts = traits.map(({ trait, generic_params }) => binder(generic_params) + this.path(trait));
      return `dyn ${[...parts, ...(lifetime ? [this.#lifetime(lifetime)] : [])].join(" + ")}`;
    }
    if (type.function_pointer) {
      const { sig, generic_params } = type.function_pointer;
      return `${binder(generic_params)}fn${this.#call(sig.inputs.map(([, input]) => input), sig.output)}`;
    }
    if (type.qualified_path) {
      const { name, self_type, trait } = type.qualified_path;
      return trait?.path ? `<${this.type(self_type)} as ${this.path(trait)}>::${name}` : `${this.type(self_type)}::${name}`;
    }
    throw new Inexpressible(`the generator does not support the type ${JSON.stringify(type)}`);
  }

  #types(types: Type[]): string {
    return types.map((type) => this.type(type)).join(", ");
  }

  /** Lifetimes that are elided in `fn(…)` and `Fn(…)` belong to that signature. */
  #call(inputs: Type[], output: Type | null): string {
    const inner = this.withElided(null);
    return `(${inner.#types(inputs)})${output ? ` -> ${inner.type(output)}` : ""}`;
  }

  /** @param more further arguments, such as `Item = u8` */
  path({ id, args }: Path, more: string[] = []): string {
    const name = this.api.nameOf(this.crate, id);
    if (args?.parenthesized) return name + this.#call(args.parenthesized.inputs, args.parenthesized.output);
    const plain = (args?.angle_bracketed?.args ?? []).map((arg) =>
      arg.type ? this.type(arg.type) : (arg.const?.expr ?? this.#lifetime(arg.lifetime!)!),
    );
    const constraints = (args?.angle_bracketed?.constraints ?? []).map(({ name, binding }) =>
      binding.constraint ? `${name}: ${this.bounds(binding.constraint)}` : `${name} = ${this.type(binding.equality!.type!)}`,
    );
    return name + angled([...plain, ...constraints, ...more]);
  }

  bounds(bounds: Bound[]): string {
    const one = ({ trait_bound, outlives, use }: Bound) => {
      if (use) return `use<${use.map(({ lifetime, param }) => param ?? this.#lifetime(lifetime!)).join(", ")}>`;
      if (!trait_bound) return this.#lifetime(outlives!);
      const { trait, generic_params, modifier } = trait_bound;
      return binder(generic_params) + (modifier === "maybe" ? "?" : "") + this.path(trait);
    };
    return bounds.map(one).join(" + ");
  }

  /** Returns the declarations of the parameters, such as `T: Clone`. */
  params(generics: Generics): string[] {
    return explicit(generics).map(({ name, kind }) => {
      if (kind.const) return `const ${name}: ${this.type(kind.const.type)}`;
      const bounds = kind.lifetime?.outlives.join(" + ") ?? this.bounds(kind.type!.bounds);
      return bounds ? `${name}: ${bounds}` : name;
    });
  }

  predicates(generics: Generics): string[] {
    return generics.where_predicates.map(({ bound_predicate: predicate }) => {
      if (!predicate) throw new Inexpressible("the generator supports only bounds on types in a `where` clause");
      return `${binder(predicate.generic_params)}${this.type(predicate.type)}: ${this.bounds(predicate.bounds)}`;
    });
  }
}

/** Returns the parameters, except those that rustdoc makes up for `impl Trait` arguments. */
export function explicit(generics: Generics): Param[] {
  return generics.params.filter(({ kind }) => !kind.type?.is_synthetic);
}

function binder(params: Param[]): string {
  return params.length > 0 ? `for<${params.map(({ name }) => name).join(", ")}> ` : "";
}

/** Returns `<a, b>` with the lifetimes first, or nothing for an empty list. */
export function angled(parts: string[]): string {
  const isLifetime = (part: string) => Number(part.startsWith("'"));
  return parts.length > 0 ? `<${parts.toSorted((a, b) => isLifetime(b) - isLifetime(a)).join(", ")}>` : "";
}

export function where(predicates: string[]): string {
  return predicates.length > 0 ? ` where ${predicates.join(", ")}` : "";
}
