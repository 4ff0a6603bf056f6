// The part of rustdoc's JSON format that the generator reads. The crate rustdoc-types is the reference.

/** The format of Rust 1.95. */
export const FORMAT_VERSION = 57;

/** Identifies an item within one crate's file. */
export type Id = number;

export interface Crate {
  format_version: number;
  root: Id;
  index: Record<Id, Item>;
  paths: Record<Id, { crate_id: number; path: string[]; kind: string }>;
}

export interface Item {
  id: Id;
  crate_id: number;
  name: string;
  attrs: (string | { other?: string })[];
  /** Exactly one property is present. */
  inner: {
    module?: { items: Id[] };
    use?: { source: string; name: string; id: Id | null; is_glob: boolean };
    struct?: { kind: Fields; generics: Generics };
    struct_field?: Type;
    enum?: { variants: Id[]; has_stripped_variants: boolean; generics: Generics };
    variant?: { kind: Fields };
    function?: Fn;
    constant?: { type: Type };
    type_alias?: { type: Type; generics: Generics };
    trait?: Trait;
    impl?: Impl;
    assoc_const?: { type: Type; value: string | null };
    assoc_type?: { type: Type | null };
  };
}

interface NamedFields {
  fields: Id[];
  has_stripped_fields: boolean;
}

/** A private field of a tuple is `null`. */
export type Fields = "unit" | "plain" | { tuple?: (Id | null)[]; plain?: NamedFields; struct?: NamedFields };

export interface Signature {
  inputs: [string, Type][];
  output: Type | null;
}

export interface Fn {
  sig: Signature;
  generics: Generics;
  header: { is_const: boolean; is_unsafe: boolean; is_async: boolean };
  has_body: boolean;
}

export interface Trait {
  items: Id[];
  generics: Generics;
  bounds: Bound[];
  is_dyn_compatible: boolean;
}

export interface Impl {
  generics: Generics;
  trait: Path | null;
  for: Type;
  items: Id[];
  is_negative: boolean;
  is_synthetic: boolean;
  blanket_impl: Type | null;
}

export interface Generics {
  params: Param[];
  where_predicates: { bound_predicate?: { type: Type; bounds: Bound[]; generic_params: Param[] } }[];
}

export interface Param {
  name: string;
  kind: { lifetime?: { outlives: string[] }; type?: { bounds: Bound[]; is_synthetic: boolean }; const?: { type: Type } };
}

export interface Bound {
  trait_bound?: { trait: Path; generic_params: Param[]; modifier: string };
  outlives?: string;
  use?: { lifetime?: string; param?: string }[];
}

export interface Path {
  path: string;
  id: Id;
  args: {
    angle_bracketed?: {
      args: { lifetime?: string; type?: Type; const?: { expr: string } }[];
      constraints: { name: string; binding: { equality?: { type?: Type }; constraint?: Bound[] } }[];
    };
    parenthesized?: { inputs: Type[]; output: Type | null };
  } | null;
}

/** Exactly one property is present. */
export interface Type {
  resolved_path?: Path;
  generic?: string;
  primitive?: string;
  tuple?: Type[];
  slice?: Type;
  array?: { type: Type; len: string };
  borrowed_ref?: { lifetime: string | null; is_mutable: boolean; type: Type };
  impl_trait?: Bound[];
  dyn_trait?: { traits: { trait: Path; generic_params: Param[] }[]; lifetime: string | null };
  function_pointer?: { sig: Signature; generic_params: Param[] };
  qualified_path?: { name: string; self_type: Type; trait: Path | null };
}
