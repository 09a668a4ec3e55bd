# Code generated from workers.proto by go generate. DO NOT EDIT.

import base64

from google.protobuf import descriptor_pool, message_factory

_pool = descriptor_pool.DescriptorPool()


def _message(name):
    return message_factory.GetMessageClass(_pool.FindMessageTypeByName(name))


_pool.AddSerializedFile(base64.b64decode(
    "Chtlc2NhcGVtZW50L3YxL3dvcmtlcnMucHJvdG8SDWVzY2FwZW1lbnQudjEiSAoSQXBwZW5kSXRlbXNS"
    "ZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SGAoHY29tbWFuZBgCIAEoDFIHY29tbWFuZCIr"
    "ChNBcHBlbmRJdGVtc1Jlc3BvbnNlEhQKBWNvZGVzGAEgAygNUgVjb2RlcyJRChFSZWFkU3RyZWFtUmVx"
    "dWVzdBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhYKBm9mZnNldBgDIAEoA1IG"
    "b2Zmc2V0IlsKElJlYWRTdHJlYW1SZXNwb25zZRIvCgVpdGVtcxgBIAMoCzIZLmVzY2FwZW1lbnQudjEu"
    "U3RyZWFtSXRlbVIFaXRlbXMSFAoFZW5kZWQYAiABKAhSBWVuZGVkIoIBCgpTdHJlYW1JdGVtEhAKA3J1"
    "bhgBIAEoDFIDcnVuEhIKBHN0ZXAYAiABKAlSBHN0ZXASGAoHYXR0ZW1wdBgDIAEoDVIHYXR0ZW1wdBIU"
    "CgV2YWx1ZRgEIAEoDFIFdmFsdWUSHgoKY2hlY2twb2ludBgFIAEoDVIKY2hlY2twb2ludCJICghTaXRl"
    "Q2FsbBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhIKBG5vZGUYAiABKAlSBG5vZGUSDgoCaWQYAyAB"
    "KAlSAmlkImwKD0V4Y2hhbmdlUmVxdWVzdBIrCgRjYWxsGAEgASgLMhcuZXNjYXBlbWVudC52MS5TaXRl"
    "Q2FsbFIEY2FsbBIYCgdjb250cm9sGAIgASgMUgdjb250cm9sEhIKBGRhdGEYAyABKAxSBGRhdGEiKAoQ"
    "RXhjaGFuZ2VSZXNwb25zZRIUCgVyZXBseRgBIAEoDFIFcmVwbHkitgEKEENsYWltUnVuc1JlcXVlc3QS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIYCgdjbHVzdGVyGAIgASgJUgdjbHVzdGVyEiwKBmxlYXNl"
    "cxgDIAMoCzIULmVzY2FwZW1lbnQudjEuTGVhc2VSBmxlYXNlcxISCgRsaXN0GAQgASgIUgRsaXN0EhQK"
    "BWFmdGVyGAUgASgMUgVhZnRlchIWCgZjb3BpZXMYBiADKAxSBmNvcGllcyJrChFDbGFpbVJ1bnNSZXNw"
    "b25zZRIqCgVlbmRlZBgBIAMoCzIULmVzY2FwZW1lbnQudjEuTGVhc2VSBWVuZGVkEioKBGhlbGQYAiAD"
    "KAsyFi5lc2NhcGVtZW50LnYxLkhlbGRSdW5SBGhlbGQiTwoHSGVsZFJ1bhIQCgNydW4YASABKAxSA3J1"
    "bhIYCgdjcmVhdGVkGAIgASgDUgdjcmVhdGVkEhgKB3JldHJpZXMYAyABKA1SB3JldHJpZXMiqgIKD1N5"
    "bmNTaXRlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiABKAlSB2Ns"
    "dXN0ZXISFgoGc3RhdHVzGAMgASgMUgZzdGF0dXMSIQoMY2xvY2tfb2Zmc2V0GAQgASgDUgtjbG9ja09m"
    "ZnNldBIhCgxmaWxlX3ZlcnNpb24YBSABKAlSC2ZpbGVWZXJzaW9uEicKD3Rha2VzX2RlbGV0aW9ucxgG"
    "IAEoCFIOdGFrZXNEZWxldGlvbnMSGAoHZGVsZXRlZBgHIAMoBFIHZGVsZXRlZBIfCgtwdXJnZV9pbmRl"
    "eBgIIAEoBFIKcHVyZ2VJbmRleBIhCgxwdXJnZWRfaW5kZXgYCSABKARSC3B1cmdlZEluZGV4IoIBCgxT"
    "aXRlRGVsZXRpb24SFgoGbnVtYmVyGAEgASgEUgZudW1iZXISKgoEcnVucxgCIAMoCzIWLmVzY2FwZW1l"
    "bnQudjEuSGVsZFJ1blIEcnVucxIWCgZ0ZW5hbnQYAyABKAlSBnRlbmFudBIWCgZiZWZvcmUYBCABKANS"
    "BmJlZm9yZSKGAgoQU3luY1NpdGVSZXNwb25zZRIWCgZyZXNlbmQYASABKAhSBnJlc2VuZBIbCglmaWxl"
    "X25hbWUYAiABKAlSCGZpbGVOYW1lEiEKDGZpbGVfdmVyc2lvbhgDIAEoCVILZmlsZVZlcnNpb24SGwoJ"
    "ZmlsZV9kYXRhGAQgASgMUghmaWxlRGF0YRIdCgpmaWxlX2Vycm9yGAUgASgJUglmaWxlRXJyb3ISIwoN"
    "cG9sbF9pbnRlcnZhbBgGIAEoA1IMcG9sbEludGVydmFsEjkKCWRlbGV0aW9ucxgHIAMoCzIbLmVzY2Fw"
    "ZW1lbnQudjEuU2l0ZURlbGV0aW9uUglkZWxldGlvbnMiqwEKD09wZW5TaXRlUmVxdWVzdBIyCgZ3b3Jr"
    "ZXIYASABKAsyGi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0UgZ3b3JrZXISGAoHY2x1c3RlchgCIAEo"
    "CVIHY2x1c3RlchIUCgVlcG9jaBgDIAEoBFIFZXBvY2gSGgoIYXR0YWNoZWQYBCABKAhSCGF0dGFjaGVk"
    "EhgKB3JlZnVzZWQYBSABKAhSB3JlZnVzZWQiYAoQT3BlblNpdGVSZXNwb25zZRIYCgdzZXNzaW9uGAEg"
    "ASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiABKAlSB2NsdXN0ZXISGAoHcmVmdXNhbBgDIAEoCVIHcmVm"
    "dXNhbCKWBgoLT3BlblJlcXVlc3QSEgoEbmFtZRgBIAEoCVIEbmFtZRIUCgV0YXNrcxgCIAMoCVIFdGFz"
    "a3MSFAoFc2xvdHMYAyABKA1SBXNsb3RzEhgKB3Byb2Nlc3MYBCABKAZSB3Byb2Nlc3MSEgoEbGFzdBgF"
    "IAEoBFIEbGFzdBIaCghwYXRpZW5jZRgGIAEoA1IIcGF0aWVuY2USEAoDYXBwGAcgASgJUgNhcHASHgoK"
    "Z2VuZXJhdGlvbhgIIAEoBFIKZ2VuZXJhdGlvbhIWCgZxdWV1ZXMYCSADKAlSBnF1ZXVlcxIUCgVsZXZl"
    "bBgKIAEoDVIFbGV2ZWwSPgoGbGFiZWxzGAsgAygLMiYuZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdC5M"
    "YWJlbHNFbnRyeVIGbGFiZWxzEkcKCXJlc291cmNlcxgMIAMoCzIpLmVzY2FwZW1lbnQudjEuT3BlblJl"
    "cXVlc3QuUmVzb3VyY2VzRW50cnlSCXJlc291cmNlcxIUCgVwYWNrcxgNIAEoCFIFcGFja3MSRAoIZGVm"
    "YXVsdHMYHiADKAsyKC5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0LkRlZmF1bHRzRW50cnlSCGRlZmF1"
    "bHRzEicKD2RlZmF1bHRfcmVjb3JkcxgfIAEoDFIOZGVmYXVsdFJlY29yZHMSGAoHZWRpdGlvbhggIAEo"
    "DVIHZWRpdGlvbhI/Cg1wcmV2aW91c19leGl0GCggASgLMhouZXNjYXBlbWVudC52MS5Qcm9jZXNzRXhp"
    "dFIMcHJldmlvdXNFeGl0GjkKC0xhYmVsc0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIg"
    "ASgJUgV2YWx1ZToCOAEaPAoOUmVzb3VyY2VzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUY"
    "AiABKA1SBXZhbHVlOgI4ARo7Cg1EZWZhdWx0c0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVl"
    "GAIgASgJUgV2YWx1ZToCOAEi8QEKC1Byb2Nlc3NFeGl0EhgKB2NsdXN0ZXIYASABKAlSB2NsdXN0ZXIS"
    "GAoHc2Vzc2lvbhgCIAEoBFIHc2Vzc2lvbhIUCgVjYXVzZRgDIAEoDVIFY2F1c2USFAoFbGl2ZWQYBCAB"
    "KANSBWxpdmVkEhgKB3N1bW1hcnkYBSABKAlSB3N1bW1hcnkSFgoGcmVwb3J0GAYgASgJUgZyZXBvcnQS"
    "EgoEdGFzaxgHIAEoCVIEdGFzaxIUCgVxdWV1ZRgIIAEoCVIFcXVldWUSEAoDcnVuGAkgASgMUgNydW4S"
    "FAoFZmVuY2UYCiABKARSBWZlbmNlIowBCgxPcGVuUmVzcG9uc2USGAoHc2Vzc2lvbhgBIAEoBFIHc2Vz"
    "c2lvbhIfCgttYXhfcGF5bG9hZBgCIAEoDVIKbWF4UGF5bG9hZBIYCgdjbHVzdGVyGAMgASgJUgdjbHVz"
    "dGVyEicKD2RlZmF1bHRzX3N0b3JlZBgeIAEoCFIOZGVmYXVsdHNTdG9yZWQi+wEKElNldERlZmF1bHRz"
    "UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEksKCGRlZmF1bHRzGAIgAygLMi8uZXNjYXBl"
    "bWVudC52MS5TZXREZWZhdWx0c1JlcXVlc3QuRGVmYXVsdHNFbnRyeVIIZGVmYXVsdHMSJwoPZGVmYXVs"
    "dF9yZWNvcmRzGAMgASgMUg5kZWZhdWx0UmVjb3JkcxIYCgdlZGl0aW9uGAQgASgNUgdlZGl0aW9uGjsK"
    "DURlZmF1bHRzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASIV"
    "ChNTZXREZWZhdWx0c1Jlc3BvbnNlIoEDCg5EZWNsYXJlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdz"
    "ZXNzaW9uEjEKBWZpbGVzGAIgAygLMhsuZXNjYXBlbWVudC52MS5TY2hlZHVsZUZpbGVSBWZpbGVzEjsK"
    "CXNjaGVkdWxlcxgDIAMoCzIdLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVSZWNvcmRSCXNjaGVkdWxlcxJB"
    "CgZxdWV1ZXMYBCADKAsyKS5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0LlF1ZXVlc0VudHJ5UgZx"
    "dWV1ZXMSFAoFcHJ1bmUYBSABKAhSBXBydW5lEhIKBHpvbmUYBiABKAlSBHpvbmUSGAoHY2x1c3RlchgH"
    "IAEoCVIHY2x1c3RlchIjCg1hcHBseV9jaGFuZ2VzGAggASgIUgxhcHBseUNoYW5nZXMaOQoLUXVldWVz"
    "RW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASI2CgxTY2hlZHVs"
    "ZUZpbGUSEgoEbmFtZRgBIAEoCVIEbmFtZRISCgRkYXRhGAIgASgMUgRkYXRhIkMKDlNjaGVkdWxlUmVj"
    "b3JkEhgKB2NvbW1hbmQYASABKAxSB2NvbW1hbmQSFwoHYnlfbmFtZRgCIAEoDVIGYnlOYW1lIkcKD0Rl"
    "Y2xhcmVSZXNwb25zZRIaCgh3YXJuaW5ncxgBIAMoCVIId2FybmluZ3MSGAoHcGVuZGluZxgCIAEoCVIH"
    "cGVuZGluZyLTAQoKRnJvbVdvcmtlchIvCgZhdHRhY2gYASABKAsyFS5lc2NhcGVtZW50LnYxLkF0dGFj"
    "aEgAUgZhdHRhY2gSLwoGY3JlZGl0GAIgASgLMhUuZXNjYXBlbWVudC52MS5DcmVkaXRIAFIGY3JlZGl0"
    "EikKBHBpbmcYAyABKAsyEy5lc2NhcGVtZW50LnYxLlBpbmdIAFIEcGluZxIvCgZyZXRpcmUYBCABKAsy"
    "FS5lc2NhcGVtZW50LnYxLlJldGlyZUgAUgZyZXRpcmVCBwoFZnJhbWUisAMKCkZyb21MZWFkZXISNQoI"
    "YXR0YWNoZWQYASABKAsyFy5lc2NhcGVtZW50LnYxLkF0dGFjaGVkSABSCGF0dGFjaGVkEjIKB3JlZnVz"
    "ZWQYAiABKAsyFi5lc2NhcGVtZW50LnYxLlJlZnVzZWRIAFIHcmVmdXNlZBIvCgZhc3NpZ24YAyABKAsy"
    "FS5lc2NhcGVtZW50LnYxLkFzc2lnbkgAUgZhc3NpZ24SLwoGY2FuY2VsGAQgASgLMhUuZXNjYXBlbWVu"
    "dC52MS5DYW5jZWxIAFIGY2FuY2VsEikKBHBvbmcYBSABKAsyEy5lc2NhcGVtZW50LnYxLlBvbmdIAFIE"
    "cG9uZxIyCgdyZXRpcmVkGAYgASgLMhYuZXNjYXBlbWVudC52MS5SZXRpcmVkSABSB3JldGlyZWQSNQoI"
    "ZnJhZ21lbnQYFCABKAsyFy5lc2NhcGVtZW50LnYxLkZyYWdtZW50SABSCGZyYWdtZW50EjYKCXNpdGVf"
    "Y2FsbBgyIAEoCzIXLmVzY2FwZW1lbnQudjEuU2l0ZUNhbGxIAFIIc2l0ZUNhbGxCBwoFZnJhbWUiMgoI"
    "RnJhZ21lbnQSEgoEZGF0YRgBIAEoDFIEZGF0YRISCgRsYXN0GAIgASgIUgRsYXN0IoMDCgZBdHRhY2gS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhISCgR0ZXJtGAIgASgEUgR0ZXJtEi0KBmNyZWRpdBgDIAEo"
    "CzIVLmVzY2FwZW1lbnQudjEuQ3JlZGl0UgZjcmVkaXQSKAoEaGVsZBgEIAMoCzIULmVzY2FwZW1lbnQu"
    "djEuTGVhc2VSBGhlbGQSGAoHcmVjb3JkcxgFIAEoCFIHcmVjb3JkcxIYCgdjbHVzdGVyGAYgASgJUgdj"
    "bHVzdGVyEhwKCWZyYWdtZW50cxgUIAEoCFIJZnJhZ21lbnRzEi0KEmhlYXJ0YmVhdF90aW1lb3V0cxgo"
    "IAEoCFIRaGVhcnRiZWF0VGltZW91dHMSPgobYXNzaWduZWRfaGVhcnRiZWF0X3RpbWVvdXRzGCkgASgI"
    "Uhlhc3NpZ25lZEhlYXJ0YmVhdFRpbWVvdXRzEhIKBHNpdGUYMiABKAhSBHNpdGUSHQoKc2l0ZV9jYWxs"
    "cxgzIAEoCFIJc2l0ZUNhbGxzIkwKBkNyZWRpdBIQCgNhbnkYASABKA1SA2FueRIaCghjcml0aWNhbBgC"
    "IAEoDVIIY3JpdGljYWwSFAoFc2xvdHMYAyABKA1SBXNsb3RzIpMCCgRQaW5nEhIKBHNlbnQYASABKANS"
    "BHNlbnQSEgoEd2FsbBgCIAEoA1IEd2FsbBInCgRzYWlkGAMgAygLMhMuZXNjYXBlbWVudC52MS5TYWlk"
    "UgRzYWlkEhQKBXBhdXNlGAQgASgDUgVwYXVzZRIWCgZoZWFsdGgYBSABKA1SBmhlYWx0aBIhCgxoZWFs"
    "dGhfY2F1c2UYBiABKAlSC2hlYWx0aENhdXNlEh8KC21lbW9yeV91c2VkGAcgASgEUgptZW1vcnlVc2Vk"
    "EikKEG1lbW9yeV9hdmFpbGFibGUYCCABKARSD21lbW9yeUF2YWlsYWJsZRIdCgpyb3VuZF90cmlwGAkg"
    "ASgDUglyb3VuZFRyaXAiTAoEU2FpZBIUCgVmZW5jZRgBIAEoBFIFZmVuY2USGgoIcHJvZ3Jlc3MYAiAB"
    "KAFSCHByb2dyZXNzEhIKBG5vdGUYAyABKAlSBG5vdGUiCAoGUmV0aXJlIkoKCEF0dGFjaGVkEhIKBHRl"
    "cm0YASABKARSBHRlcm0SKgoFZW5kZWQYAiADKAsyFC5lc2NhcGVtZW50LnYxLkVuZGVkUgVlbmRlZCJ3"
    "CgdSZWZ1c2VkEiwKA3doeRgBIAEoDjIaLmVzY2FwZW1lbnQudjEuUmVmdXNlZC5XaHlSA3doeSI+CgNX"
    "aHkSCwoHVU5LTk9XThAAEg8KC05PVF9MRUFESU5HEAESDgoKTk9fU0VTU0lPThACEgkKBUVOREVEEAMi"
    "YQoGQXNzaWduEg4KAmF0GAEgASgDUgJhdBItCgRydW5zGAIgAygLMhkuZXNjYXBlbWVudC52MS5Bc3Np"
    "Z25tZW50UgRydW5zEhgKB3JlY29yZHMYAyABKAxSB3JlY29yZHMingcKCkFzc2lnbm1lbnQSEAoDcnVu"
    "GAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhAKA2R1ZRgDIAEoA1IDZHVlEhIKBHRhc2sY"
    "BCABKAlSBHRhc2sSFAoFaW5wdXQYBSABKAxSBWlucHV0EhgKB2F0dGVtcHQYBiABKA1SB2F0dGVtcHQS"
    "GAoHdGltZW91dBgHIAEoA1IHdGltZW91dBIaCghzY2hlZHVsZRgIIAEoCVIIc2NoZWR1bGUSIQoMc2No"
    "ZWR1bGVkX2F0GAkgASgDUgtzY2hlZHVsZWRBdBIgCgt0cmFjZXBhcmVudBgKIAEoCVILdHJhY2VwYXJl"
    "bnQSHgoKY2hlY2twb2ludBgLIAEoDFIKY2hlY2twb2ludBI3CgRtZXRhGAwgAygLMiMuZXNjYXBlbWVu"
    "dC52MS5Bc3NpZ25tZW50Lk1ldGFFbnRyeVIEbWV0YRI3CgR1c2VzGA0gAygLMiMuZXNjYXBlbWVudC52"
    "MS5Bc3NpZ25tZW50LlVzZXNFbnRyeVIEdXNlcxInCg9pZGVtcG90ZW5jeV9rZXkYDiABKAxSDmlkZW1w"
    "b3RlbmN5S2V5EhwKCWV4Y2x1c2l2ZRgPIAEoCFIJZXhjbHVzaXZlEiAKDGF0X21vc3Rfb25jZRgQIAEo"
    "CFIKYXRNb3N0T25jZRIdCgppbnB1dF9mcm9tGBEgASgMUglpbnB1dEZyb20SKwoRaGVhcnRiZWF0X3Rp"
    "bWVvdXQYEiABKANSEGhlYXJ0YmVhdFRpbWVvdXQSJQoOaW5wdXRfc2NoZWR1bGUYGSABKAlSDWlucHV0"
    "U2NoZWR1bGUSIQoMc2hhcmVkX3RyYWNlGBogASgIUgtzaGFyZWRUcmFjZRIWCgZ0ZW5hbnQYGyABKAlS"
    "BnRlbmFudBIhCgx0ZW5hbnRfa25vd24YHCABKAhSC3RlbmFudEtub3duEhsKCXRpY2tfdGltZRgdIAEo"
    "A1IIdGlja1RpbWUSGwoJdGlja196b25lGB4gASgJUgh0aWNrWm9uZRIfCgt0aWNrX29mZnNldBgfIAEo"
    "EVIKdGlja09mZnNldBo3CglNZXRhRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlS"
    "BXZhbHVlOgI4ARo3CglVc2VzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKA1SBXZh"
    "bHVlOgI4ASI0CgZDYW5jZWwSKgoFZW5kZWQYASADKAsyFC5lc2NhcGVtZW50LnYxLkVuZGVkUgVlbmRl"
    "ZCKSAQoEUG9uZxISCgRzZW50GAEgASgDUgRzZW50EhsKCXNlbnRfd2FsbBgCIAEoA1IIc2VudFdhbGwS"
    "EAoDZ290GAMgASgDUgNnb3QSGQoIZ290X3dhbGwYBCABKANSB2dvdFdhbGwSDgoCYXQYBSABKANSAmF0"
    "EhwKCWNvbnRlc3RlZBgyIAEoCFIJY29udGVzdGVkIgkKB1JldGlyZWQiLwoFTGVhc2USEAoDcnVuGAEg"
    "ASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlIqUBCgVFbmRlZBIQCgNydW4YASABKAxSA3J1bhIU"
    "CgVmZW5jZRgCIAEoBFIFZmVuY2USKgoDd2h5GAMgASgOMhguZXNjYXBlbWVudC52MS5FbmRlZC5XaHlS"
    "A3doeSJICgNXaHkSCwoHVU5LTk9XThAAEggKBExPU1QQARIMCghDQU5DRUxFRBACEg0KCVRJTUVEX09V"
    "VBADEg0KCVBSRUVNUFRFRBAEIuQDCgZSZXBvcnQSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiAB"
    "KARSBWZlbmNlEjcKB291dGNvbWUYAyABKA4yHS5lc2NhcGVtZW50LnYxLlJlcG9ydC5PdXRjb21lUgdv"
    "dXRjb21lEhgKB3N0YXJ0ZWQYBCABKANSB3N0YXJ0ZWQSGgoIZmluaXNoZWQYBSABKANSCGZpbmlzaGVk"
    "EhYKBnJlc3VsdBgGIAEoDFIGcmVzdWx0EhQKBWVycm9yGAcgASgJUgVlcnJvchIaCghwYW5pY2tlZBgI"
    "IAEoCFIIcGFuaWNrZWQSFAoFZGVsYXkYCSABKANSBWRlbGF5Ei4KE2hlYXJ0YmVhdF90aW1lZF9vdXQY"
    "CiABKAhSEWhlYXJ0YmVhdFRpbWVkT3V0IrIBCgdPdXRjb21lEgsKB1VOS05PV04QABINCglTVUNDRUVE"
    "RUQQARIKCgZGQUlMRUQQAhINCglQRVJNQU5FTlQQAxIPCgtSRVRSWV9BRlRFUhAEEgsKB1NOT09aRUQQ"
    "BRIMCghSRUxFQVNFRBAGEg8KC0lOVEVSUlVQVEVEEAcSDAoIQ0FOQ0VMRUQQCRIOCgpVTlJFQURBQkxF"
    "EAoSCQoFV0FJVFMQCxIKCgZNSVNGSVQQDSJ0Cg1SZXBvcnRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARS"
    "B3Nlc3Npb24SLwoHcmVwb3J0cxgCIAMoCzIVLmVzY2FwZW1lbnQudjEuUmVwb3J0UgdyZXBvcnRzEhgK"
    "B3JlY29yZHMYAyABKAxSB3JlY29yZHMiJAoOUmVwb3J0UmVzcG9uc2USEgoEbGF0ZRgBIAMoDVIEbGF0"
    "ZSJpChFDaGVja3BvaW50UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEo"
    "DFIDcnVuEhQKBWZlbmNlGAMgASgEUgVmZW5jZRISCgRkYXRhGAQgASgMUgRkYXRhIhQKEkNoZWNrcG9p"
    "bnRSZXNwb25zZSJZCgpTYXlSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SMQoIc3BlZWNo"
    "ZXMYAiADKAsyFS5lc2NhcGVtZW50LnYxLlNwZWVjaFIIc3BlZWNoZXMijQEKBlNwZWVjaBIQCgNydW4Y"
    "ASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USGAoHYXR0ZW1wdBgDIAEoDVIHYXR0ZW1wdBIW"
    "CgZvZmZzZXQYBCABKANSBm9mZnNldBIpCgVsaW5lcxgFIAMoCzITLmVzY2FwZW1lbnQudjEuTGluZVIF"
    "bGluZXMidAoETGluZRIWCgZudW1iZXIYASABKANSBm51bWJlchISCgR0aW1lGAIgASgDUgR0aW1lEhYK"
    "BnNvdXJjZRgDIAEoCVIGc291cmNlEhQKBWxldmVsGAQgASgRUgVsZXZlbBISCgR0ZXh0GAUgASgJUgR0"
    "ZXh0Ig0KC1NheVJlc3BvbnNlInkKC1dhaXRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24S"
    "EAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhQKBXF1ZXVlGAQgASgJUgVxdWV1"
    "ZRISCgRiYWNrGAUgASgIUgRiYWNrIiQKDFdhaXRSZXNwb25zZRIUCgVhZ2FpbhgBIAEoCFIFYWdhaW4i"
    "xAIKDFN0ZXBzUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEoDFIDcnVu"
    "EhQKBWZlbmNlGAMgASgEUgVmZW5jZRISCgNhZGQYBCABKAxIAFIDYWRkEhIKA2dldBgFIAEoDEgAUgNn"
    "ZXQSFgoFYXdhaXQYBiABKAxIAFIFYXdhaXQSGAoGY2FuY2VsGAcgASgMSABSBmNhbmNlbBIUCgRsaXZl"
    "GAggASgNSABSBGxpdmUSFgoFbGV2ZWwYFCABKAhIAFIFbGV2ZWwSLQoRYnJvYWRjYXN0X3RhcmdldHMY"
    "FSABKAhIAFIQYnJvYWRjYXN0VGFyZ2V0cxIeCglpbmhlcml0ZWQYFiABKAlIAFIJaW5oZXJpdGVkEhQK"
    "BHBhZ2UYFyABKAxIAFIEcGFnZUIFCgNhc2si9gEKDVN0ZXBzUmVzcG9uc2USFgoGcmVjb3JkGAEgASgM"
    "UgZyZWNvcmQSFgoGbWlzc2VkGAIgASgIUgZtaXNzZWQSEgoEbGl2ZRgDIAMoDFIEbGl2ZRISCgRsYXN0"
    "GAQgASgNUgRsYXN0EhQKBWxldmVsGBQgASgNUgVsZXZlbBIrChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEo"
    "DFIQYnJvYWRjYXN0VGFyZ2V0cxIYCgdzZXR0bGVkGBYgAygMUgdzZXR0bGVkEhwKCXVuc2V0dGxlZBgX"
    "IAMoDFIJdW5zZXR0bGVkEhIKBG5leHQYGCABKAxSBG5leHQiKAoMQ2xvc2VSZXF1ZXN0EhgKB3Nlc3Np"
    "b24YASABKARSB3Nlc3Npb24iDwoNQ2xvc2VSZXNwb25zZSLBAQoORW5xdWV1ZVJlcXVlc3QSFAoFY2Fs"
    "bHMYASABKAxSBWNhbGxzEiAKC3RyYWNlcGFyZW50GAIgASgJUgt0cmFjZXBhcmVudBIrCgRydW5zGAMg"
    "AygLMhcuZXNjYXBlbWVudC52MS5OYW1lZFJ1blIEcnVucxIjCg10cmFjZV9jb250ZXh0GB4gASgJUgx0"
    "cmFjZUNvbnRleHQSJQoOaGFuZGxlcl90ZW5hbnQYHyABKAlSDWhhbmRsZXJUZW5hbnQinAEKCE5hbWVk"
    "UnVuEg4KAmlkGAEgASgMUgJpZBISCgR0YXNrGAIgASgJUgR0YXNrEhQKBWlucHV0GAMgASgMUgVpbnB1"
    "dBIYCgdvcHRpb25zGAQgASgJUgdvcHRpb25zEhQKBWRlbGF5GAUgASgDUgVkZWxheRIOCgJhdBgGIAEo"
    "A1ICYXQSFgoGdW5pcXVlGAcgASgJUgZ1bmlxdWUijQEKD0VucXVldWVSZXNwb25zZRI2CghleGlzdGlu"
    "ZxgBIAMoCzIaLmVzY2FwZW1lbnQudjEuRXhpc3RpbmdSdW5SCGV4aXN0aW5nEhIKBHJ1bnMYAiADKAxS"
    "BHJ1bnMSLgoTcmVhZF9oYW5kbGVyX3RlbmFudBgDIAEoCFIRcmVhZEhhbmRsZXJUZW5hbnQiWQoKUnVu"
    "UmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhIWCgZ3YWl0ZXIYAiABKAxSBndhaXRlchIhCgx3YWl0ZXJf"
    "ZmVuY2UYAyABKARSC3dhaXRlckZlbmNlIh8KC1J1blJlc3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIksK"
    "C0ZpbmRSZXF1ZXN0EhIKBHRhc2sYASABKAlSBHRhc2sSEAoDa2V5GAIgASgJUgNrZXkSFgoGdGVuYW50"
    "GAMgASgJUgZ0ZW5hbnQiIAoMRmluZFJlc3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIkgKDFdhdGNoUmVx"
    "dWVzdBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USEAoDc2VxGAMgASgEUgNz"
    "ZXEiegoNV2F0Y2hSZXNwb25zZRIvCgRuZXh0GAEgASgLMhsuZXNjYXBlbWVudC52MS5XYXRjaFJlcXVl"
    "c3RSBG5leHQSHAoJcHVibGlzaGVyGAIgASgMUglwdWJsaXNoZXISGgoIZmluaXNoZWQYAyABKAhSCGZp"
    "bmlzaGVkIiUKC0xpc3RSZXF1ZXN0EhYKBmZpbHRlchgBIAEoDFIGZmlsdGVyIjYKDExpc3RSZXNwb25z"
    "ZRISCgRydW5zGAEgAygMUgRydW5zEhIKBG1vcmUYAiABKAhSBG1vcmUiEAoOQ2FuY2VsUmVzcG9uc2Ui"
    "hgEKDVNpZ25hbFJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFtZRIUCgV2"
    "YWx1ZRgDIAEoDFIFdmFsdWUSOQoIZXh0ZW5kZWQYFCABKAsyHS5lc2NhcGVtZW50LnYxLkV4dGVuZGVk"
    "U2lnbmFsUghleHRlbmRlZCKJAQoORXh0ZW5kZWRTaWduYWwSEgoEbmFtZRgBIAEoCVIEbmFtZRIQCgNr"
    "ZXkYAiABKAlSA2tleRIUCgVzdGFydBgDIAEoDFIFc3RhcnQSFgoGc2VuZGVyGAQgASgMUgZzZW5kZXIS"
    "IwoNdHJhY2VfY29udGV4dBgFIAEoCVIMdHJhY2VDb250ZXh0IjgKDlNpZ25hbFJlc3BvbnNlEhAKA3J1"
    "bhgUIAEoDFIDcnVuEhQKBWFnYWluGBUgASgIUgVhZ2FpbiIiCg5VcGRhdGVSZXNwb25zZRIQCgNydW4Y"
    "ASABKAxSA3J1biJLChFBd2FpdFJlcGx5UmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIg"
    "ASgJUgRuYW1lEhAKA2tleRgDIAEoCVIDa2V5IioKEkF3YWl0UmVwbHlSZXNwb25zZRIUCgVyZXBseRgB"
    "IAEoDFIFcmVwbHkiZQoLTG9nc1JlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SGAoHYXR0ZW1wdBgCIAEo"
    "DVIHYXR0ZW1wdBISCgRsYXN0GAMgASgNUgRsYXN0EhYKBmZvbGxvdxgEIAEoCFIGZm9sbG93IkEKDExv"
    "Z3NSZXNwb25zZRIxCghzcGVlY2hlcxgBIAMoCzIVLmVzY2FwZW1lbnQudjEuU3BlZWNoUghzcGVlY2hl"
    "cyJ0CgVGYXVsdBISCgRuYW1lGAEgASgJUgRuYW1lEhAKA2tleRgCIAEoCVIDa2V5EhAKA3J1bhgDIAEo"
    "DFIDcnVuEhIKBHdoYXQYBCABKAlSBHdoYXQSHwoLcmV0cnlfYWZ0ZXIYBSABKANSCnJldHJ5QWZ0ZXIi"
    "SwoLRXhpc3RpbmdSdW4SEgoEY2FsbBgBIAEoDVIEY2FsbBIQCgNydW4YAiABKAxSA3J1bhIWCgZtZXJn"
    "ZWQYAyABKAhSBm1lcmdlZCItChFSZXNjaGVkdWxlUmVxdWVzdBIYCgdjb21tYW5kGAEgASgMUgdjb21t"
    "YW5kIpsBChZOYW1lZFJlc2NoZWR1bGVSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhcKB2R1ZV9ub3cY"
    "AiABKAhSBmR1ZU5vdxIUCgVkZWxheRgDIAEoA1IFZGVsYXkSDgoCYXQYBCABKANSAmF0EhoKCHByaW9y"
    "aXR5GAUgASgJUghwcmlvcml0eRIUCgVxdWV1ZRgGIAEoCVIFcXVldWUiFAoSUmVzY2hlZHVsZVJlc3Bv"
    "bnNlImEKFEVkaXRTY2hlZHVsZXNSZXF1ZXN0EhYKBmFjdGlvbhgBIAEoCVIGYWN0aW9uEjEKBWVkaXRz"
    "GAIgAygLMhsuZXNjYXBlbWVudC52MS5TY2hlZHVsZUVkaXRSBWVkaXRzIpkCCgxTY2hlZHVsZUVkaXQS"
    "DgoCaWQYASABKAlSAmlkEhYKBmZpZWxkcxgCIAEoDFIGZmllbGRzEhAKA3J1bhgDIAEoDFIDcnVuEjUK"
    "BnJlY29yZBgEIAEoCzIdLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVSZWNvcmRSBnJlY29yZBIjCg16b25l"
    "X3Jlc29sdmVkGAUgASgIUgx6b25lUmVzb2x2ZWQSIQoMb3B0aW9uX2ZsYWdzGAYgASgNUgtvcHRpb25G"
    "bGFncxIpChBleHBsaWNpdF9vcHRpb25zGAcgAygJUg9leHBsaWNpdE9wdGlvbnMSJQoOaGFuZGxlcl90"
    "ZW5hbnQYCCABKAlSDWhhbmRsZXJUZW5hbnQigAEKFUVkaXRTY2hlZHVsZXNSZXNwb25zZRI3CgdyZXN1"
    "bHRzGAEgAygLMh0uZXNjYXBlbWVudC52MS5TY2hlZHVsZVJlc3VsdFIHcmVzdWx0cxIuChNyZWFkX2hh"
    "bmRsZXJfdGVuYW50GAIgASgIUhFyZWFkSGFuZGxlclRlbmFudCKVAgoOU2NoZWR1bGVSZXN1bHQSGAoH"
    "b3V0Y29tZRgBIAEoCVIHb3V0Y29tZRISCgRjb2RlGAIgASgNUgRjb2RlEhgKB21lc3NhZ2UYAyABKAlS"
    "B21lc3NhZ2USKgoFZmF1bHQYBCABKAsyFC5lc2NhcGVtZW50LnYxLkZhdWx0UgVmYXVsdBIUCgVmaWVs"
    "ZBgFIAEoCVIFZmllbGQSFAoFbW92ZWQYBiABKAhSBW1vdmVkEicKD3ByZXZpb3VzX3RlbmFudBgHIAEo"
    "CVIOcHJldmlvdXNUZW5hbnQSOgoId2FybmluZ3MYCCADKAsyHi5lc2NhcGVtZW50LnYxLlNjaGVkdWxl"
    "V2FybmluZ1IId2FybmluZ3MiOQoPU2NoZWR1bGVXYXJuaW5nEhIKBGtpbmQYASABKAlSBGtpbmQSEgoE"
    "dGV4dBgCIAEoCVIEdGV4dCKvAgoUUmVhZFNjaGVkdWxlc1JlcXVlc3QSDgoCaWQYASABKAlSAmlkEhgK"
    "B3RlbmFudHMYAiADKAlSB3RlbmFudHMSFAoFdGFza3MYAyADKAlSBXRhc2tzEhYKBnF1ZXVlcxgEIAMo"
    "CVIGcXVldWVzEhYKBnByZWZpeBgFIAEoCVIGcHJlZml4EhIKBHRleHQYBiABKAlSBHRleHQSGwoJYnlf"
    "cGF1c2VkGAcgASgIUghieVBhdXNlZBIWCgZwYXVzZWQYCCABKAhSBnBhdXNlZBIYCgdmYWlsaW5nGAkg"
    "ASgIUgdmYWlsaW5nEhQKBWFmdGVyGAogASgJUgVhZnRlchIUCgVsaW1pdBgLIAEoDVIFbGltaXQSGAoH"
    "cmVjb3JkcxgMIAEoCFIHcmVjb3JkcyJmChVSZWFkU2NoZWR1bGVzUmVzcG9uc2USOQoJc2NoZWR1bGVz"
    "GAEgAygLMhsuZXNjYXBlbWVudC52MS5TY2hlZHVsZUluZm9SCXNjaGVkdWxlcxISCgRtb3JlGAIgASgI"
    "UgRtb3JlIpgCCgxTY2hlZHVsZUluZm8SDgoCaWQYASABKAlSAmlkEhgKB3ZlcnNpb24YAiABKARSB3Zl"
    "cnNpb24SEgoEdGFzaxgDIAEoCVIEdGFzaxIUCgVxdWV1ZRgEIAEoCVIFcXVldWUSFgoGdGVuYW50GAUg"
    "ASgJUgZ0ZW5hbnQSFgoGcGF1c2VkGAYgASgIUgZwYXVzZWQSGgoIZGVjbGFyZWQYByABKAhSCGRlY2xh"
    "cmVkEhIKBG5leHQYCCABKANSBG5leHQSHgoKZGVmaW5pdGlvbhgJIAEoDFIKZGVmaW5pdGlvbhIWCgZy"
    "ZWNvcmQYCiABKAxSBnJlY29yZBIcCglpbmhlcml0ZWQYCyABKAxSCWluaGVyaXRlZDKtBAoHV29ya2Vy"
    "cxI/CgRPcGVuEhouZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuT3BlblJl"
    "c3BvbnNlEkAKBFdvcmsSGS5lc2NhcGVtZW50LnYxLkZyb21Xb3JrZXIaGS5lc2NhcGVtZW50LnYxLkZy"
    "b21MZWFkZXIoATABEkUKBlJlcG9ydBIcLmVzY2FwZW1lbnQudjEuUmVwb3J0UmVxdWVzdBodLmVzY2Fw"
    "ZW1lbnQudjEuUmVwb3J0UmVzcG9uc2USUQoKQ2hlY2twb2ludBIgLmVzY2FwZW1lbnQudjEuQ2hlY2tw"
    "b2ludFJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLkNoZWNrcG9pbnRSZXNwb25zZRI8CgNTYXkSGS5lc2Nh"
    "cGVtZW50LnYxLlNheVJlcXVlc3QaGi5lc2NhcGVtZW50LnYxLlNheVJlc3BvbnNlEj8KBFdhaXQSGi5l"
    "c2NhcGVtZW50LnYxLldhaXRSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5XYWl0UmVzcG9uc2USQgoFU3Rl"
    "cHMSGy5lc2NhcGVtZW50LnYxLlN0ZXBzUmVxdWVzdBocLmVzY2FwZW1lbnQudjEuU3RlcHNSZXNwb25z"
    "ZRJCCgVDbG9zZRIbLmVzY2FwZW1lbnQudjEuQ2xvc2VSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5DbG9z"
    "ZVJlc3BvbnNlMq4BCgxEZWNsYXJhdGlvbnMSVAoLU2V0RGVmYXVsdHMSIS5lc2NhcGVtZW50LnYxLlNl"
    "dERlZmF1bHRzUmVxdWVzdBoiLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNSZXNwb25zZRJICgdEZWNs"
    "YXJlEh0uZXNjYXBlbWVudC52MS5EZWNsYXJlUmVxdWVzdBoeLmVzY2FwZW1lbnQudjEuRGVjbGFyZVJl"
    "c3BvbnNlMt0DCgRSdW5zEkgKB0VucXVldWUSHS5lc2NhcGVtZW50LnYxLkVucXVldWVSZXF1ZXN0Gh4u"
    "ZXNjYXBlbWVudC52MS5FbnF1ZXVlUmVzcG9uc2USPAoDR2V0EhkuZXNjYXBlbWVudC52MS5SdW5SZXF1"
    "ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI+CgVBd2FpdBIZLmVzY2FwZW1lbnQudjEuUnVu"
    "UmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuUnVuUmVzcG9uc2USPwoETGlzdBIaLmVzY2FwZW1lbnQudjEu"
    "TGlzdFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkxpc3RSZXNwb25zZRJCCgZDYW5jZWwSGS5lc2NhcGVt"
    "ZW50LnYxLlJ1blJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLkNhbmNlbFJlc3BvbnNlEkUKBlNpZ25hbBIc"
    "LmVzY2FwZW1lbnQudjEuU2lnbmFsUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVzcG9uc2US"
    "QQoETG9ncxIaLmVzY2FwZW1lbnQudjEuTG9nc1JlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkxvZ3NSZXNw"
    "b25zZTABMsMBCglTY2hlZHVsZXMSWgoNRWRpdFNjaGVkdWxlcxIjLmVzY2FwZW1lbnQudjEuRWRpdFNj"
    "aGVkdWxlc1JlcXVlc3QaJC5lc2NhcGVtZW50LnYxLkVkaXRTY2hlZHVsZXNSZXNwb25zZRJaCg1SZWFk"
    "U2NoZWR1bGVzEiMuZXNjYXBlbWVudC52MS5SZWFkU2NoZWR1bGVzUmVxdWVzdBokLmVzY2FwZW1lbnQu"
    "djEuUmVhZFNjaGVkdWxlc1Jlc3BvbnNlMl8KClJ1blVwZGF0ZXMSUQoKUmVzY2hlZHVsZRIgLmVzY2Fw"
    "ZW1lbnQudjEuUmVzY2hlZHVsZVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLlJlc2NoZWR1bGVSZXNwb25z"
    "ZTJpCg9OYW1lZFJ1blVwZGF0ZXMSVgoKUmVzY2hlZHVsZRIlLmVzY2FwZW1lbnQudjEuTmFtZWRSZXNj"
    "aGVkdWxlUmVxdWVzdBohLmVzY2FwZW1lbnQudjEuUmVzY2hlZHVsZVJlc3BvbnNlMrIBCgdTdHJlYW1z"
    "ElQKC0FwcGVuZEl0ZW1zEiEuZXNjYXBlbWVudC52MS5BcHBlbmRJdGVtc1JlcXVlc3QaIi5lc2NhcGVt"
    "ZW50LnYxLkFwcGVuZEl0ZW1zUmVzcG9uc2USUQoKUmVhZFN0cmVhbRIgLmVzY2FwZW1lbnQudjEuUmVh"
    "ZFN0cmVhbVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLlJlYWRTdHJlYW1SZXNwb25zZTKQAQoJUnVuTG9v"
    "a3VwEj8KBEZpbmQSGi5lc2NhcGVtZW50LnYxLkZpbmRSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5GaW5k"
    "UmVzcG9uc2USQgoFV2F0Y2gSGy5lc2NhcGVtZW50LnYxLldhdGNoUmVxdWVzdBocLmVzY2FwZW1lbnQu"
    "djEuV2F0Y2hSZXNwb25zZTKrAQoPV29ya2Zsb3dVcGRhdGVzEkUKBlVwZGF0ZRIcLmVzY2FwZW1lbnQu"
    "djEuU2lnbmFsUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuVXBkYXRlUmVzcG9uc2USUQoKQXdhaXRSZXBs"
    "eRIgLmVzY2FwZW1lbnQudjEuQXdhaXRSZXBseVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLkF3YWl0UmVw"
    "bHlSZXNwb25zZTKhAQoFU2l0ZXMSSwoIT3BlblNpdGUSHi5lc2NhcGVtZW50LnYxLk9wZW5TaXRlUmVx"
    "dWVzdBofLmVzY2FwZW1lbnQudjEuT3BlblNpdGVSZXNwb25zZRJLCghTeW5jU2l0ZRIeLmVzY2FwZW1l"
    "bnQudjEuU3luY1NpdGVSZXF1ZXN0Gh8uZXNjYXBlbWVudC52MS5TeW5jU2l0ZVJlc3BvbnNlMlwKClNp"
    "dGVDbGFpbXMSTgoJQ2xhaW1SdW5zEh8uZXNjYXBlbWVudC52MS5DbGFpbVJ1bnNSZXF1ZXN0GiAuZXNj"
    "YXBlbWVudC52MS5DbGFpbVJ1bnNSZXNwb25zZTJYCglTaXRlQ2FsbHMSSwoIRXhjaGFuZ2USHi5lc2Nh"
    "cGVtZW50LnYxLkV4Y2hhbmdlUmVxdWVzdBofLmVzY2FwZW1lbnQudjEuRXhjaGFuZ2VSZXNwb25zZUI7"
    "WjlnaXRodWIuY29tL2VzY2FwZW1lbnQtZ28vc2NoZWR1bGVyL3dvcmtlci9yZW1vdGUvcmVtb3RlcGJi"
    "BnByb3RvMw=="
))
AppendItemsRequest = _message("escapement.v1.AppendItemsRequest")
AppendItemsResponse = _message("escapement.v1.AppendItemsResponse")
ReadStreamRequest = _message("escapement.v1.ReadStreamRequest")
ReadStreamResponse = _message("escapement.v1.ReadStreamResponse")
StreamItem = _message("escapement.v1.StreamItem")
SiteCall = _message("escapement.v1.SiteCall")
ExchangeRequest = _message("escapement.v1.ExchangeRequest")
ExchangeResponse = _message("escapement.v1.ExchangeResponse")
ClaimRunsRequest = _message("escapement.v1.ClaimRunsRequest")
ClaimRunsResponse = _message("escapement.v1.ClaimRunsResponse")
HeldRun = _message("escapement.v1.HeldRun")
SyncSiteRequest = _message("escapement.v1.SyncSiteRequest")
SiteDeletion = _message("escapement.v1.SiteDeletion")
SyncSiteResponse = _message("escapement.v1.SyncSiteResponse")
OpenSiteRequest = _message("escapement.v1.OpenSiteRequest")
OpenSiteResponse = _message("escapement.v1.OpenSiteResponse")
OpenRequest = _message("escapement.v1.OpenRequest")
ProcessExit = _message("escapement.v1.ProcessExit")
OpenResponse = _message("escapement.v1.OpenResponse")
SetDefaultsRequest = _message("escapement.v1.SetDefaultsRequest")
SetDefaultsResponse = _message("escapement.v1.SetDefaultsResponse")
DeclareRequest = _message("escapement.v1.DeclareRequest")
ScheduleFile = _message("escapement.v1.ScheduleFile")
ScheduleRecord = _message("escapement.v1.ScheduleRecord")
DeclareResponse = _message("escapement.v1.DeclareResponse")
FromWorker = _message("escapement.v1.FromWorker")
FromLeader = _message("escapement.v1.FromLeader")
Fragment = _message("escapement.v1.Fragment")
Attach = _message("escapement.v1.Attach")
Credit = _message("escapement.v1.Credit")
Ping = _message("escapement.v1.Ping")
Said = _message("escapement.v1.Said")
Retire = _message("escapement.v1.Retire")
Attached = _message("escapement.v1.Attached")
Refused = _message("escapement.v1.Refused")
Assign = _message("escapement.v1.Assign")
Assignment = _message("escapement.v1.Assignment")
Cancel = _message("escapement.v1.Cancel")
Pong = _message("escapement.v1.Pong")
Retired = _message("escapement.v1.Retired")
Lease = _message("escapement.v1.Lease")
Ended = _message("escapement.v1.Ended")
Report = _message("escapement.v1.Report")
ReportRequest = _message("escapement.v1.ReportRequest")
ReportResponse = _message("escapement.v1.ReportResponse")
CheckpointRequest = _message("escapement.v1.CheckpointRequest")
CheckpointResponse = _message("escapement.v1.CheckpointResponse")
SayRequest = _message("escapement.v1.SayRequest")
Speech = _message("escapement.v1.Speech")
Line = _message("escapement.v1.Line")
SayResponse = _message("escapement.v1.SayResponse")
WaitRequest = _message("escapement.v1.WaitRequest")
WaitResponse = _message("escapement.v1.WaitResponse")
StepsRequest = _message("escapement.v1.StepsRequest")
StepsResponse = _message("escapement.v1.StepsResponse")
CloseRequest = _message("escapement.v1.CloseRequest")
CloseResponse = _message("escapement.v1.CloseResponse")
EnqueueRequest = _message("escapement.v1.EnqueueRequest")
NamedRun = _message("escapement.v1.NamedRun")
EnqueueResponse = _message("escapement.v1.EnqueueResponse")
RunRequest = _message("escapement.v1.RunRequest")
RunResponse = _message("escapement.v1.RunResponse")
FindRequest = _message("escapement.v1.FindRequest")
FindResponse = _message("escapement.v1.FindResponse")
WatchRequest = _message("escapement.v1.WatchRequest")
WatchResponse = _message("escapement.v1.WatchResponse")
ListRequest = _message("escapement.v1.ListRequest")
ListResponse = _message("escapement.v1.ListResponse")
CancelResponse = _message("escapement.v1.CancelResponse")
SignalRequest = _message("escapement.v1.SignalRequest")
ExtendedSignal = _message("escapement.v1.ExtendedSignal")
SignalResponse = _message("escapement.v1.SignalResponse")
UpdateResponse = _message("escapement.v1.UpdateResponse")
AwaitReplyRequest = _message("escapement.v1.AwaitReplyRequest")
AwaitReplyResponse = _message("escapement.v1.AwaitReplyResponse")
LogsRequest = _message("escapement.v1.LogsRequest")
LogsResponse = _message("escapement.v1.LogsResponse")
Fault = _message("escapement.v1.Fault")
ExistingRun = _message("escapement.v1.ExistingRun")
RescheduleRequest = _message("escapement.v1.RescheduleRequest")
NamedRescheduleRequest = _message("escapement.v1.NamedRescheduleRequest")
RescheduleResponse = _message("escapement.v1.RescheduleResponse")
EditSchedulesRequest = _message("escapement.v1.EditSchedulesRequest")
ScheduleEdit = _message("escapement.v1.ScheduleEdit")
EditSchedulesResponse = _message("escapement.v1.EditSchedulesResponse")
ScheduleResult = _message("escapement.v1.ScheduleResult")
ScheduleWarning = _message("escapement.v1.ScheduleWarning")
ReadSchedulesRequest = _message("escapement.v1.ReadSchedulesRequest")
ReadSchedulesResponse = _message("escapement.v1.ReadSchedulesResponse")
ScheduleInfo = _message("escapement.v1.ScheduleInfo")

_pool.AddSerializedFile(base64.b64decode(
    "Ch5lc2NhcGVtZW50L3B5dGhvbi9zdGF0dXMucHJvdG8SEWVzY2FwZW1lbnQucHl0aG9uIkMKBlN0YXR1"
    "cxI5CgdkZXRhaWxzGAMgAygLMh8uZXNjYXBlbWVudC5weXRob24uU3RhdHVzRGV0YWlsUgdkZXRhaWxz"
    "Ij8KDFN0YXR1c0RldGFpbBIZCgh0eXBlX3VybBgBIAEoCVIHdHlwZVVybBIUCgV2YWx1ZRgCIAEoDFIF"
    "dmFsdWViBnByb3RvMw=="
))
Status = _message("escapement.python.Status")
StatusDetail = _message("escapement.python.StatusDetail")
